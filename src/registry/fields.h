/* fields.h -- the table of catalog fields, with one list for each JSON object.
 *
 * Storage, request parsing, filters, definition files and migration all derive from these lists. A row is
 * X(identifier, tag, type, max, name, alias, ...): see struct registry_field in record.h. Tags are stored on disk, so
 * they never change, and a new tag needs a new feature level.
 *
 * The fields in a SPECIAL list are internal, or have a different name in each view. Their users name them explicitly.
 */
#ifndef RK_REGISTRY_FIELDS_H
#define RK_REGISTRY_FIELDS_H

/* clang-format off */
#define REGISTRY_NODE_FIELDS(X) \
    X(NODE_ADDRESS, 1, ADDRESS, REGISTRY_NAME_SIZE_MAX, "Address", NULL) \
    X(NODE_ID, 2, TEXT, REGISTRY_NAME_SIZE_MAX, "ID", NULL) \
    X(NODE_TAGGED_ADDRESSES, 3, ADDRESSES, REGISTRY_LIST_SIZE_MAX, "TaggedAddresses", NULL)
#define REGISTRY_NODE_SPECIAL_FIELDS(X) \
    X(NODE_META, 4, META, REGISTRY_META_SIZE_MAX, "NodeMeta", "Meta") \
    X(NODE_IS_HOST, 5, FLAG, 1, NULL, NULL) /* removed with its last service or check */

#define REGISTRY_SERVICE_FIELDS(X) \
    X(SERVICE_ADDRESS, 2, ADDRESS, REGISTRY_NAME_SIZE_MAX, "Address", NULL) \
    X(SERVICE_PORT, 3, NUMBER, 65535, "Port", NULL) \
    X(SERVICE_TAGS, 4, LIST, REGISTRY_LIST_SIZE_MAX, "Tags", NULL) \
    X(SERVICE_META, 5, META, REGISTRY_META_SIZE_MAX, "Meta", NULL) \
    X(SERVICE_TAGGED_ADDRESSES, 6, ENDPOINTS, REGISTRY_LIST_SIZE_MAX, "TaggedAddresses", "tagged_addresses") \
    X(SERVICE_KIND, 9, TEXT, REGISTRY_NAME_SIZE_MAX, "Kind", NULL) \
    X(SERVICE_SOCKET_PATH, 10, TEXT, REGISTRY_NAME_SIZE_MAX, "SocketPath", "socket_path") \
    X(SERVICE_TAG_OVERRIDE, 11, FLAG, 1, "EnableTagOverride", "enable_tag_override") \
    X(SERVICE_PORTS, 13, PORTS, REGISTRY_LIST_SIZE_MAX, "Ports", NULL) /* needs feature level 10 */
#define REGISTRY_WEIGHTS_FIELDS(X) \
    X(SERVICE_WEIGHT_PASSING, 7, NUMBER, 65535, "Passing", NULL, .fallback = 1) \
    X(SERVICE_WEIGHT_WARNING, 8, NUMBER, 65535, "Warning", NULL, .fallback = 1)
#define REGISTRY_CONNECT_FIELDS(X) \
    X(SERVICE_IS_NATIVE, 12, FLAG, 1, "Native", NULL)
#define REGISTRY_SERVICE_SPECIAL_FIELDS(X) \
    X(SERVICE_NAME, 1, TEXT, REGISTRY_NAME_SIZE_MAX, NULL, NULL)

#define REGISTRY_CHECK_FIELDS(X) \
    X(CHECK_NAME, 1, TEXT, REGISTRY_TEXT_SIZE_MAX, "Name", NULL) \
    X(CHECK_STATUS, 2, STATUS, 3, "Status", NULL, .fallback = REGISTRY_CRITICAL) \
    X(CHECK_NOTES, 3, TEXT, REGISTRY_TEXT_SIZE_MAX, "Notes", NULL) \
    X(CHECK_OUTPUT, 4, OUTPUT, REGISTRY_TEXT_SIZE_MAX, "Output", NULL) \
    X(CHECK_SERVICE_ID, 5, TEXT, REGISTRY_NAME_SIZE_MAX, "ServiceID", "service_id")
#define REGISTRY_DEFINITION_FIELDS(X) \
    X(CHECK_TTL, 8, DURATION, INT64_MAX, "TTL", NULL) \
    X(CHECK_INTERVAL, 9, DURATION, INT64_MAX, "Interval", "IntervalDuration") \
    X(CHECK_TIMEOUT, 10, DURATION, INT64_MAX, "Timeout", "TimeoutDuration") \
    X(CHECK_DEREGISTER_AFTER, 11, DURATION, INT64_MAX, "DeregisterCriticalServiceAfter", \
      "deregister_critical_service_after", .second_name = "DeregisterCriticalServiceAfterDuration") \
    X(CHECK_HTTP, 12, TEXT, REGISTRY_TEXT_SIZE_MAX, "HTTP", NULL) \
    X(CHECK_METHOD, 13, TEXT, REGISTRY_NAME_SIZE_MAX, "Method", NULL) \
    X(CHECK_HEADER, 14, HEADER, REGISTRY_LIST_SIZE_MAX, "Header", NULL) \
    X(CHECK_BODY, 15, TEXT, REGISTRY_TEXT_SIZE_MAX, "Body", NULL) \
    X(CHECK_DISABLE_REDIRECTS, 16, FLAG, 1, "DisableRedirects", "disable_redirects") \
    X(CHECK_TCP, 17, TEXT, REGISTRY_TEXT_SIZE_MAX, "TCP", NULL) \
    X(CHECK_TCP_USE_TLS, 18, FLAG, 1, "TCPUseTLS", "tcp_use_tls") \
    X(CHECK_UDP, 19, TEXT, REGISTRY_TEXT_SIZE_MAX, "UDP", NULL) \
    X(CHECK_GRPC, 20, TEXT, REGISTRY_TEXT_SIZE_MAX, "GRPC", NULL) \
    X(CHECK_GRPC_USE_TLS, 21, FLAG, 1, "GRPCUseTLS", "grpc_use_tls") \
    X(CHECK_H2PING, 22, TEXT, REGISTRY_TEXT_SIZE_MAX, "H2PING", NULL) \
    X(CHECK_H2PING_USE_TLS, 23, FLAG, 1, "H2PingUseTLS", "h2ping_use_tls", .fallback = 1) \
    X(CHECK_OS_SERVICE, 24, TEXT, REGISTRY_TEXT_SIZE_MAX, "OSService", "os_service") \
    X(CHECK_SCRIPT_ARGS, 25, LIST, REGISTRY_LIST_SIZE_MAX, "ScriptArgs", "script_args", .second_name = "Args") \
    X(CHECK_DOCKER, 26, TEXT, REGISTRY_TEXT_SIZE_MAX, "DockerContainerID", "docker_container_id") \
    X(CHECK_SHELL, 27, TEXT, REGISTRY_TEXT_SIZE_MAX, "Shell", NULL) \
    X(CHECK_ALIAS_NODE, 28, TEXT, REGISTRY_NAME_SIZE_MAX, "AliasNode", "alias_node") \
    X(CHECK_ALIAS_SERVICE, 29, TEXT, REGISTRY_NAME_SIZE_MAX, "AliasService", "alias_service") \
    X(CHECK_TLS_SERVER_NAME, 30, TEXT, REGISTRY_NAME_SIZE_MAX, "TLSServerName", "tls_server_name") \
    X(CHECK_TLS_SKIP_VERIFY, 31, FLAG, 1, "TLSSkipVerify", "tls_skip_verify") \
    X(CHECK_SUCCESS_BEFORE_PASSING, 32, NUMBER, INT32_MAX, "SuccessBeforePassing", "success_before_passing") \
    X(CHECK_FAILURES_BEFORE_WARNING, 33, NUMBER, INT32_MAX, "FailuresBeforeWarning", "failures_before_warning") \
    X(CHECK_FAILURES_BEFORE_CRITICAL, 34, NUMBER, INT32_MAX, "FailuresBeforeCritical", "failures_before_critical") \
    X(CHECK_OUTPUT_SIZE_MAX, 35, NUMBER, INT32_MAX, "OutputMaxSize", "output_max_size")
#define REGISTRY_CHECK_SPECIAL_FIELDS(X) \
    X(CHECK_SHOWS_DEFINITION, 6, FLAG, 1, NULL, NULL) \
    X(CHECK_ORIGIN, 7, TEXT, REGISTRY_NAME_SIZE_MAX, NULL, NULL) /* address of the registering client */ \
    X(CHECK_LASTS, 36, DURATION, INT64_MAX, NULL, NULL) /* maintenance duration */ \
    X(CHECK_LOCAL_TO, 37, TEXT, REGISTRY_NAME_SIZE_MAX, NULL, NULL) /* local.h; needs feature level 14 */

#define REGISTRY_EVENT_FIELDS(X) \
    X(EVENT_ID, 1, TEXT, REGISTRY_NAME_SIZE_MAX, NULL, NULL) \
    X(EVENT_NAME, 2, TEXT, REGISTRY_NAME_SIZE_MAX, NULL, NULL) \
    X(EVENT_PAYLOAD, 3, TEXT, REGISTRY_TEXT_SIZE_MAX, NULL, NULL) \
    X(EVENT_NODE_FILTER, 4, TEXT, REGISTRY_NAME_SIZE_MAX, NULL, NULL) \
    X(EVENT_SERVICE_FILTER, 5, TEXT, REGISTRY_NAME_SIZE_MAX, NULL, NULL) \
    X(EVENT_TAG_FILTER, 6, TEXT, REGISTRY_NAME_SIZE_MAX, NULL, NULL)

#define REGISTRY_COORDINATE_FIELDS(X) \
    X(COORDINATE_NUMBERS, 1, LIST, REGISTRY_TEXT_SIZE_MAX, NULL, NULL) \
    X(COORDINATE_SEGMENT, 2, TEXT, REGISTRY_NAME_SIZE_MAX, "Segment", NULL)

/* Tags 12 and above need feature level 6. */
#define REGISTRY_QUERY_FIELDS(X) \
    X(QUERY_NAME, 1, TEXT, REGISTRY_NAME_SIZE_MAX, "Name", NULL) \
    X(QUERY_SESSION, 2, TEXT, REGISTRY_NAME_SIZE_MAX, "Session", NULL) \
    X(QUERY_TEMPLATE, 3, TEXT, REGISTRY_NAME_SIZE_MAX, "Type", NULL, .parent = "Template") \
    X(QUERY_SERVICE, 4, TEXT, REGISTRY_NAME_SIZE_MAX, "Service", NULL, .parent = "Service") \
    X(QUERY_ONLY_PASSING, 5, FLAG, 1, "OnlyPassing", NULL, .parent = "Service") \
    X(QUERY_IGNORED_CHECKS, 6, LIST, REGISTRY_TEXT_SIZE_MAX, "IgnoreCheckIDs", NULL, .parent = "Service") \
    X(QUERY_NEAR, 7, TEXT, REGISTRY_NAME_SIZE_MAX, "Near", NULL, .parent = "Service") \
    X(QUERY_TAGS, 8, LIST, REGISTRY_TEXT_SIZE_MAX, "Tags", NULL, .parent = "Service") \
    X(QUERY_NODE_META, 9, META, REGISTRY_TEXT_SIZE_MAX, "NodeMeta", NULL, .parent = "Service") \
    X(QUERY_SERVICE_META, 10, META, REGISTRY_TEXT_SIZE_MAX, "ServiceMeta", NULL, .parent = "Service") \
    X(QUERY_DNS_TTL, 11, TEXT, REGISTRY_NAME_SIZE_MAX, "TTL", NULL, .parent = "DNS") \
    X(QUERY_REGEXP, 12, TEXT, REGISTRY_TEXT_SIZE_MAX, "Regexp", NULL, .parent = "Template") \
    X(QUERY_REMOVE_EMPTY_TAGS, 13, FLAG, 1, "RemoveEmptyTags", NULL, .parent = "Template") \
    X(QUERY_FAILOVER_NEAREST, 14, NUMBER, INT64_MAX, "NearestN", NULL) \
    X(QUERY_FAILOVER_DATACENTERS, 15, LIST, REGISTRY_TEXT_SIZE_MAX, "Datacenters", NULL) \
    X(QUERY_FAILOVER_TARGETS, 16, LIST, REGISTRY_TEXT_SIZE_MAX, NULL, NULL) /* peer, datacenter, ... */ \
    X(QUERY_TOKEN, 17, TEXT, 32, NULL, NULL) /* SHA-256 of the secret */ \
    X(QUERY_HAS_VARIABLES, 18, FLAG, 1, NULL, NULL) /* if false, "${" is literal */
/* clang-format on */

#endif
