/* Apps in the model-based ACL test. Layer N supplies the one setting "secretN", whose name also appears in the schema and
 * in the details of reports. No response may contain that name, or the layer's, unless the token may read the layer.
 *
 * App N has the service N, with the instance "iN" on each node. A set of layers is a bit mask. */
#include <string.h>

#include "statemachine/apps/apps.h"
#include "unit/api/acl/acl_model.h"
#include "unit/api/apps/app_leader.h"

enum { APPS = 3, LAYERS = 5, FILES = 3 };

static const char *const app_names[APPS] = {"a-app", "ab-app", "b-app"};
static const char *const layer_names[LAYERS] = {"a1.yaml", "ab2.yaml", "b3.yaml", "a/", "b/"};

static struct {
    uint32_t layers; /* 0: the app does not exist */
    uint32_t guarded;
} apps[APPS];

static bool contains(uint32_t layers, uint32_t layer)
{
    return (layers >> layer & 1) != 0;
}

static enum ref_scope scope_of(uint32_t layer)
{
    return layer < FILES ? REF_NAME : REF_ALL_BELOW;
}

static uint32_t allowed_layers(uint32_t token, enum ref_level level)
{
    uint32_t layers = 0;

    for (uint32_t i = 0; i < LAYERS; i++) {
        layers |=
            (uint32_t)ref_allows(&model.acls, token,
                                 (struct ref_need){REF_KEY, level, scope_of(i), layer_names[i]})
            << i;
    }
    return layers;
}

static bool reads_all(uint32_t token, uint32_t layers)
{
    return (layers & ~allowed_layers(token, REF_READ)) == 0;
}

static bool is_visible(uint32_t token, uint32_t app)
{
    return apps[app].layers != 0 &&
           (may_read(token, REF_APP, app_names[app]) || reads_all(token, apps[app].layers));
}

static void need_layers(uint32_t layers)
{
    for (uint32_t i = 0; i < LAYERS; i++) {
        if (contains(layers, i)) {
            need(REF_KEY, REF_READ, scope_of(i), layer_names[i]);
        }
    }
}

static void need_to_see(uint32_t app)
{
    if (apps[app].layers == 0) {
        need(REF_APP, REF_READ, REF_NAME, app_names[app]);
    } else {
        need_layers(apps[app].layers);
        need_or(REF_APP, REF_READ, app_names[app]);
    }
}

static bool response_has(const char *part)
{
    return strstr((const char *)model.body.data, part) != NULL;
}

static uint32_t secrets_in_response(void)
{
    uint32_t layers = 0;

    for (uint32_t i = 0; i < LAYERS; i++) {
        layers |= (uint32_t)response_has(text("secret%u", i)) << i;
    }
    return layers;
}

static void append_secrets(char *buffer, uint32_t layers)
{
    for (uint32_t i = 0; i < LAYERS; i++) {
        append(buffer, contains(layers, i) ? text("secret%u ", i) : "");
    }
}

static void require_no_leak(uint32_t token)
{
    uint32_t shown = secrets_in_response();

    for (uint32_t i = 0; i < LAYERS; i++) {
        shown |= (uint32_t)response_has(layer_names[i]) << i;
    }
    require(reads_all(token, shown), "the response reveals one of the layers 0x%x", shown);
}

/* Sends a request without a concurrent change of ACLs. Returns whether it succeeded. */
static bool plain_request(uint32_t token, const char *line)
{
    struct exchange exchange;

    exchange_begin(&exchange, token, line, "");
    exchange_finish(&exchange);
    exchange_end(&exchange);
    require_no_leak(token);
    return model.status == 200;
}

static void merge(void)
{
    struct sm_place last = {.term = 1, .index = model.index};

    app_leader_merge(model.sm, &last);
    model.index = last.index;
}

static void write_layer(uint32_t layer)
{
    manage(
        text("PUT /v1/kv/%s%s", layer_names[layer], layer < FILES ? "" : text("secret%u", layer)),
        text("secret%u: %u", layer, model.step));
    merge();
}

void apps_open(void)
{
    memset(apps, 0, sizeof(apps));
    manage("PUT /v1/history/config", "{\"Enabled\":true}");
    for (uint32_t i = 0; i < LAYERS; i++) {
        write_layer(i);
    }
    for (uint32_t i = 0; i < APPS * NODES; i++) {
        manage(text("PUT /v1/agent/service/register?node=%s", node_names[i / APPS]),
               text("{\"ID\":\"i%u\",\"Name\":\"%s\"}", i % APPS, service_names[i % APPS]));
    }
}

/* --- definitions and actions --- */

static void define(uint32_t token, uint32_t app)
{
    const uint32_t first = 1U << pick(LAYERS);
    const uint32_t layers =
        apps[app].layers != 0 && chance(25) ? apps[app].layers : first | 1U << pick(LAYERS);
    const bool is_same = layers == apps[app].layers;
    const uint32_t guarded =
        is_same ? apps[app].guarded : layers & allowed_layers(token, REF_WRITE);
    const bool is_dry_run = chance(20);
    char body[TEXT_SIZE] = "{\"Schema\":\"title: ";
    const char *separator = "\",\"Layers\":[";

    append_secrets(body, layers);
    for (uint32_t i = 0; i < LAYERS; i++) {
        if (contains(layers, i)) {
            append(body, text("%s{\"Name\":\"%s\"}", separator, layer_names[i]));
            separator = ",";
        }
    }
    append(body, text("],\"Service\":\"%s\"", service_names[app]));
    append(body, chance(30) ? ",\"Policy\":{\"Steps\":[\"100%\"]}}" : "}");
    if (!is_dry_run || !is_visible(token, app)) {
        need(REF_APP, is_dry_run ? REF_READ : REF_WRITE, REF_NAME, app_names[app]);
    }
    if (!is_same) {
        need_layers(layers);
    }
    if (request_ok(token, text("PUT /v1/apps/definition/%s?dry-run=%d", app_names[app], is_dry_run),
                   body) &&
        !is_dry_run) {
        apps[app].layers = layers;
        apps[app].guarded = guarded;
    }
}

void op_app_change(uint32_t token)
{
    static const char *const actions[] = {"promote", "abort", "retry", "rollback"};
    const uint32_t app = pick(APPS);

    if (chance(50)) {
        define(token, app);
        merge();
        return;
    }
    need(REF_APP, REF_WRITE, REF_NAME, app_names[app]);
    if (chance(90)) {
        (void)request(token, text("PUT /v1/apps/%s/%s", actions[pick(4)], app_names[app]), "");
        require_no_leak(token);
    } else if (request(token, text("DELETE /v1/apps/definition/%s", app_names[app]), "")) {
        apps[app].layers = 0;
        apps[app].guarded = 0;
    }
    merge();
}

/* --- the audit log --- */

/* Random prefixes rarely lie inside a folder layer, or extend the name of a file. */
void op_app_secret_prefix(uint32_t token)
{
    static const char *const prefixes[] = {"a/s", "b/se", "a/x/", "b/", "a1", "b3.yaml.old"};
    char *prefix = model.acls.secret_prefixes[token % REF_SECRETS];

    if (prefix[0] != '\0' || chance(30)) {
        change_secret_prefix(prefix, prefixes[pick(sizeof(prefixes) / sizeof(prefixes[0]))]);
    }
}

static bool can_hold_secrets(uint32_t layer)
{
    for (uint32_t i = 0; i < REF_SECRETS; i++) {
        const char *prefix = model.acls.secret_prefixes[i];
        if (prefix[0] != '\0' && (ref_has_prefix(layer_names[layer], prefix) ||
                                  (layer >= FILES && ref_has_prefix(prefix, layer_names[layer])))) {
            return true;
        }
    }
    return false;
}

/* The latest read must be audited exactly if the app or one of its versions has a secret layer among `layers`. */
static void require_audit(uint32_t app, uint32_t layers)
{
    const bool is_audited = model.audited.size > 0;
    bool has_secrets = false;

    require(!is_audited || memmem(model.audited.data, model.audited.size, app_names[app],
                                  strlen(app_names[app])) != NULL,
            "the audit line does not name the app");
    manage(text("GET /v1/apps/versions/%s", app_names[app]), "");
    for (uint32_t i = 0; i < LAYERS; i++) {
        has_secrets |= contains(layers, i) && can_hold_secrets(i) &&
                       (contains(apps[app].layers, i) || response_has(layer_names[i]));
    }
    require(is_audited == has_secrets, "the read %s an audit line", is_audited ? "has" : "lacks");
}

/* --- versions and reports --- */

/* Returns the layers of a random version, as its content shows them, and appends its ID. */
static uint32_t pick_version(uint32_t app, char *buffer)
{
    manage(text("GET /v1/apps/versions/%s", app_names[app]), "");
    const char *id =
        field(json_array_get(model.json, pick((uint32_t)json_array_size(model.json))), "ID");
    append(buffer, id);
    manage(text("GET /v1/app/%s?version=%s", app_names[app], id), "");
    return secrets_in_response();
}

/* A version also has the layers whose settings are all held back. `query` selects the version. */
static uint32_t version_layers(uint32_t app, const char *query)
{
    uint32_t layers = 0;

    manage(text("GET /v1/app/%s?explain%s", app_names[app], query), "");
    for (uint32_t i = 0; i < LAYERS; i++) {
        layers |= (uint32_t)response_has(text("\"Name\":\"%s\"", layer_names[i])) << i;
    }
    return layers;
}

void op_app_document(uint32_t token)
{
    static const char *const queries[] = {"format=json", "format=yaml", "explain", "index=1"};
    const uint32_t app = pick(APPS);
    char version[TEXT_SIZE] = "&version=";
    uint32_t layers = 0;

    const bool is_missing = apps[app].layers == 0 || chance(10);
    if (is_missing) {
        append(version, "99999");
        need_to_see(app);
    } else if (chance(50)) {
        layers = pick_version(app, version);
    } else {
        version[0] = '\0';
        manage(text("GET /v1/app/%s", app_names[app]), "");
        layers = secrets_in_response();
    }
    need_layers(is_missing ? 0 : layers | version_layers(app, version));
    const char *query = queries[pick(4)];
    if (request(token, text("GET /v1/app/%s?%s%s", app_names[app], query, version), "")) {
        /* An explanation also names the held settings, which may be from other readable layers. */
        const uint32_t compared = strcmp(query, "explain") == 0 ? layers : UINT32_MAX;
        require((secrets_in_response() & compared) == layers, "the document is incomplete");
    }
    require_no_leak(token);
    if (model.status == 200) {
        require_audit(app, UINT32_MAX);
    }
}

void op_app_partial(uint32_t token)
{
    const uint32_t app = pick(APPS);
    const uint32_t readable = allowed_layers(token, REF_READ);
    char version[TEXT_SIZE] = "&version=";

    if (apps[app].layers == 0 || !ref_token_is_valid(&model.acls, token)) {
        return;
    }
    const uint32_t layers = pick_version(app, version);
    const bool is_whole = reads_all(token, layers | version_layers(app, version));
    require(!plain_request(token, text("GET /v1/app/%s?partial", app_names[app])),
            "a document is partial");
    const bool is_allowed =
        plain_request(token, text("GET /v1/app/%s?explain&partial%s", app_names[app], version));
    require(is_allowed == (is_visible(token, app) || is_whole), "wrong decision");
    if (!is_allowed) {
        return;
    }
    require(response_has("\"Partial\":true") == !is_whole, "wrongly marked");
    for (uint32_t i = 0; i < LAYERS; i++) {
        if (contains(layers & readable, i)) {
            expect_item(text("secret%u", i), layer_names[i]);
        }
    }
    compare_items(json_object_get(model.json, "Settings"), "Path", "Layer");
    require_audit(app, readable);
}

/* A write to a layer that the token cannot read changes none of the settings that it sees. Below level 10, any write
 * releases the settings that are held back. */
void op_app_hidden_write(uint32_t token)
{
    const uint32_t layer = pick(LAYERS);
    char line[TEXT_SIZE] = "";

    append(line, text("GET /v1/app/%s?explain&partial", app_names[pick(APPS)]));
    if (reads_all(token, 1U << layer) || !plain_request(token, line)) {
        return;
    }
    json_t *before = json_incref(json_object_get(model.json, "Settings"));
    write_layer(layer);
    require(!plain_request(token, line) ||
                json_equal(before, json_object_get(model.json, "Settings")),
            "a hidden value has changed the settings");
    json_decref(before);
}

void op_app_report(uint32_t token)
{
    const uint32_t app = pick(APPS);
    char body[TEXT_SIZE] = "{\"Rejected\":\"";

    if (apps[app].layers == 0) {
        return;
    }
    const uint32_t layers = pick_version(app, body);
    append(body, "\",\"Detail\":\"");
    append_secrets(body, layers);
    append(body, text("\",\"Instance\":\"i%u\",\"Node\":\"%s\"}", app, node_names[pick(NODES)]));
    need(REF_SERVICE, REF_WRITE, REF_NAME, service_names[app]);
    (void)request_ok(token, text("PUT /v1/apps/report/%s", app_names[app]), body);
}

void op_app_heartbeat(uint32_t token)
{
    const uint32_t app = pick(APPS);
    const struct ref_need service = {REF_SERVICE, REF_WRITE, REF_NAME, service_names[app]};
    struct exchange exchange;
    char body[TEXT_SIZE] = "";

    append(body, text("{\"Instance\":\"i%u\",\"Node\":\"%s\",\"Incarnation\":%u,\"Sequence\":1,"
                      "\"Status\":\"passing\"}",
                      app, node_names[pick(NODES)], model.step + 1));
    exchange_begin(&exchange, token, text("PUT /v1/apps/heartbeat/%s", app_names[app]), body);
    exchange_finish(&exchange);
    exchange_end(&exchange);
    require_no_leak(token);
    require(model.status != 200 || ref_allows(&model.acls, token, service),
            "a heartbeat was accepted without service:write");
}

/* --- listings --- */

void op_app_status(uint32_t token)
{
    static const char *const routes[] = {"status", "status", "versions", "definition", "rollback"};
    const char *route = routes[pick(5)];
    const uint32_t app = pick(APPS);

    need_to_see(app);
    const bool is_allowed =
        request(token, text("GET /v1/apps/%s/%s?warnings", route, app_names[app]), "");
    require_no_leak(token);
    if (is_allowed && apps[app].layers != 0 && strcmp(route, "status") == 0) {
        for (uint32_t i = 0; i < NODES; i++) {
            if (may_read(token, REF_SERVICE, service_names[app]) &&
                may_read(token, REF_NODE, node_names[i])) {
                expect_item(node_names[i], "");
            }
        }
        compare_items(json_object_get(model.json, "Instances"), "Node", NULL);
    }
}

void op_app_list(uint32_t token)
{
    const uint32_t layer = pick(LAYERS);
    const bool is_by_key = chance(50);
    const struct ref_need part = {REF_KEY, REF_READ, layer < FILES ? REF_NAME : REF_SOME_BELOW,
                                  layer_names[layer]};

    if (!request_ok(token,
                    is_by_key ? text("GET /v1/apps?key=%s", layer_names[layer]) : "GET /v1/apps",
                    "")) {
        return;
    }
    require_no_leak(token);
    for (uint32_t app = 0; app < APPS; app++) {
        if (is_visible(token, app) && (!is_by_key || (contains(apps[app].layers, layer) &&
                                                      ref_allows(&model.acls, token, part)))) {
            expect_item(app_names[app], "");
        }
    }
    compare_items(model.json, "Name", NULL);
}

/* --- writes to layers --- */

/* Tries to break a file, lets a token look at the broken apps, and repairs the file. */
void op_app_layer(uint32_t token)
{
    const uint32_t layer = pick(FILES);
    uint32_t refuser = 0;

    while (refuser < APPS && !contains(apps[refuser].guarded, layer)) {
        refuser++;
    }
    need(REF_KEY, REF_WRITE, REF_NAME, layer_names[layer]);
    if (request(token, text("PUT /v1/kv/%s", layer_names[layer]), "[")) {
        const bool is_refused = refuser < APPS;
        require(model.status == (is_refused ? 422 : 200), "the wrong definer decided");
        require(response_has("-app") == (is_refused && is_visible(token, refuser)),
                "the app is wrongly named or hidden");
        require_no_leak(token);
    } else {
        manage(text("DELETE /v1/kv/%s?strict=false", layer_names[layer]), "");
    }
    merge();
    op_app_list(pick(REF_TOKENS));
    write_layer(layer);
}
