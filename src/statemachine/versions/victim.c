#include "statemachine/versions/victim.h"

#include "statemachine/levels.h"
#include "statemachine/versions/rows.h"

enum {
    SAMPLES_COUNT = 16,
    BUSY_RECORDS = 8,  /* a key with at least this many records is busy */
    WRITES_MIN = 3,    /* a key that was only created and deleted does not count as often written */
    LARGE_SIZE = 2048, /* a key with several records of this total size is large */
};

struct sample {
    struct rk_bytes key;
    uint64_t position;
    struct omap_total held; /* all records of the key */
    uint32_t writes_count;  /* writes to the key, including evicted ones */
};

/* The samples that are still candidates, in key order. */
struct samples {
    struct sample items[SAMPLES_COUNT];
    uint32_t count;
};

static void take_samples(const struct omap_node *records, uint64_t seed, struct samples *ret)
{
    const uint64_t step = omap_total(records).size / SAMPLES_COUNT;
    const uint64_t shift = ((seed * UINT64_C(0x9e3779b97f4a7c15)) >> 24) % step;
    struct undo_record record;

    ret->count = SAMPLES_COUNT;
    for (uint32_t i = 0; i < SAMPLES_COUNT; i++) {
        undo_read(omap_item_at_size(records, shift + i * step), &record);
        ret->items[i] = (struct sample){.key = record.key,
                                        .position = record.position,
                                        .held = undo_total(records, record.key),
                                        .writes_count = undo_writes_count(records, record.key)};
    }
}

static bool is_busy(const struct sample *sample)
{
    return sample->held.count >= BUSY_RECORDS;
}

/* Returns the key's write count, or 0 if it has only one record, so that its history cannot be halved. */
static uint32_t writes_if_divisible(const struct sample *sample)
{
    return sample->held.count > 1 ? sample->writes_count : 0;
}

/* Returns the greatest number of writes that a quarter of the samples reach. */
static uint32_t writes_of_top_quarter(const struct samples *samples)
{
    uint32_t found = 0;

    for (uint32_t i = 0; i < samples->count; i++) {
        const uint32_t writes_count = writes_if_divisible(&samples->items[i]);
        uint32_t reaching_count = 0;
        for (uint32_t j = 0; j < samples->count; j++) {
            reaching_count += writes_if_divisible(&samples->items[j]) >= writes_count;
        }
        if (4 * reaching_count >= samples->count && writes_count > found) {
            found = writes_count;
        }
    }
    return found;
}

/* Returns the samples whose keys reach all three minimums. */
static struct samples filter(const struct samples *samples, uint64_t count_min, uint64_t size_min,
                             uint32_t writes_min)
{
    struct samples kept = {.count = 0};

    for (uint32_t i = 0; i < samples->count; i++) {
        const struct sample *sample = &samples->items[i];
        if (sample->held.count >= count_min && sample->held.size >= size_min &&
            sample->writes_count >= writes_min) {
            kept.items[kept.count++] = *sample;
        }
    }
    return kept;
}

/* Busy keys count double, so they lose versions before a larger prefix of quiet keys does. */
static uint32_t weight(const struct sample *sample)
{
    return is_busy(sample) ? 2 : 1;
}

/* Returns the size of `key` up to and including its first separator at or after `from`, or 0 if there is none. Keys
 * such as job-17 are grouped like job/17. */
static uint32_t segment_end(struct rk_bytes key, uint32_t from)
{
    for (uint32_t i = from; i < key.size; i++) {
        const uint8_t byte = key.data[i];
        if (byte == '/' || byte == '-' || byte == '_' || byte == '.' || byte == ':') {
            return i + 1;
        }
    }
    return 0;
}

bool victim_covers(const struct victim *victim, struct rk_bytes key)
{
    return rk_bytes_has_prefix(key, victim->prefix) &&
           (!victim->is_flat || segment_end(key, victim->prefix.size) == 0);
}

/* Returns the child of `parent` that has `key`. All keys without a further separator form one child. */
static struct victim child_of(const struct victim *parent, struct rk_bytes key)
{
    const uint32_t end = segment_end(key, parent->prefix.size);

    return (struct victim){
        .prefix = {.data = key.data, .size = end > 0 ? end : parent->prefix.size},
        .is_flat = end == 0};
}

static uint32_t weight_in(const struct samples *samples, const struct victim *scope)
{
    uint32_t sum = 0;

    for (uint32_t i = 0; i < samples->count; i++) {
        sum += victim_covers(scope, samples->items[i].key) ? weight(&samples->items[i]) : 0;
    }
    return sum;
}

/* Moves *scope to its heaviest child and keeps only that child's samples. Returns false if no child is heavy. */
static bool narrow(struct samples *samples, uint32_t total_weight, struct victim *scope)
{
    struct victim heaviest = *scope;
    uint32_t heaviest_weight = 0;
    uint32_t kept = 0;

    for (uint32_t i = 0; i < samples->count; i++) {
        if (heaviest_weight == 0 || !victim_covers(&heaviest, samples->items[i].key)) {
            const struct victim child = child_of(scope, samples->items[i].key);
            const uint32_t child_weight = weight_in(samples, &child);
            if (child_weight > heaviest_weight) {
                heaviest = child;
                heaviest_weight = child_weight;
            }
        }
    }
    if (4 * heaviest_weight < total_weight) {
        return false;
    }
    for (uint32_t i = 0; i < samples->count; i++) {
        if (victim_covers(&heaviest, samples->items[i].key)) {
            samples->items[kept++] = samples->items[i];
        }
    }
    samples->count = kept;
    *scope = heaviest;
    return true;
}

/* Returns NULL if no sampled key has `count_min` records. */
static const struct sample *largest(const struct samples *samples, uint64_t count_min)
{
    const struct sample *found = NULL;

    for (uint32_t i = 0; i < samples->count; i++) {
        const struct sample *sample = &samples->items[i];
        if (sample->held.count >= count_min &&
            (found == NULL || sample->held.size > found->held.size)) {
            found = sample;
        }
    }
    return found;
}

/* Halves the largest keys with at least `count_min` records. Returns false unless a quarter of the samples have so
 * many records and `size_min` bytes. */
static bool choose_largest(const struct samples *samples, uint64_t count_min, uint64_t size_min,
                           struct victim *victim)
{
    const struct sample *key = largest(samples, count_min);

    if (key == NULL || 4 * filter(samples, count_min, size_min, 0).count < samples->count) {
        return false;
    }
    victim->first = key->key;
    victim->size_to_keep = key->held.size / 2;
    victim->count_min = count_min;
    return true;
}

/* Halves the history of the largest of the most often written keys. The threshold is relative, so that an
 * occasionally edited key is spared while others change constantly. */
static bool choose_most_written(struct samples *samples, struct victim *victim)
{
    const uint32_t writes_count = writes_of_top_quarter(samples);

    if (writes_count < BUSY_RECORDS) {
        return false;
    }
    victim->writes_min = writes_count - writes_count / 4;
    *samples = filter(samples, 2, 0, victim->writes_min);
    return choose_largest(samples, 2, 0, victim);
}

/* Busy keys can be so numerous that the history is full after a few writes to each. They then look like short-lived
 * keys, whose recent records must stay, so this only narrows the candidates and leaves the choice to the other rules. */
static void spare_rarely_written(struct samples *samples, struct victim *victim)
{
    const struct samples written = filter(samples, 0, 0, WRITES_MIN);

    if (4 * written.count >= samples->count) {
        *samples = written;
        victim->writes_min = WRITES_MIN;
    }
}

/* Busy keys with large values may have room for one record each, or none, and then their writes cannot be counted.
 * If such keys have half of the samples, they are the only candidates. */
static void spare_small_keys(struct samples *samples, struct victim *victim)
{
    const struct samples large = filter(samples, 0, LARGE_SIZE, 0);

    if (2 * large.count >= samples->count) {
        *samples = large;
        victim->size_min = LARGE_SIZE;
    }
}

/* Starts at the oldest sample, and evicts up to the median position. */
static void choose_oldest(const struct samples *samples, struct victim *victim)
{
    uint64_t oldest = UINT64_MAX;

    for (uint32_t i = 0; i < samples->count; i++) {
        const struct sample *sample = &samples->items[i];
        uint32_t older_count = 0;
        for (uint32_t j = 0; j < samples->count; j++) {
            older_count += samples->items[j].position < sample->position;
        }
        if (2 * older_count < samples->count && sample->position > victim->position) {
            victim->position = sample->position;
        }
        if (sample->position < oldest) {
            oldest = sample->position;
            victim->first = sample->key;
        }
    }
}

struct victim victim_choose(const struct omap_node *records, uint64_t seed, uint32_t feature_level)
{
    const bool counts_writes = sm_rules_at(feature_level).protects_quiet_keys;
    struct victim victim = {.is_flat = false};
    struct samples samples;

    take_samples(records, seed, &samples);
    const struct sample *key = largest(&samples, 2);
    if (key != NULL && key->held.size > omap_total(records).size / SAMPLES_COUNT) {
        return (struct victim){.first = key->key,
                               .prefix = key->key,
                               .is_flat = true,
                               .size_to_keep = key->held.size / 2,
                               .count_min = BUSY_RECORDS};
    }
    if (counts_writes && writes_of_top_quarter(&samples) >= BUSY_RECORDS) {
        samples = filter(&samples, 2, 0, BUSY_RECORDS);
    }
    const uint32_t total_weight = weight_in(&samples, &victim);
    while (!victim.is_flat && narrow(&samples, total_weight, &victim)) {
    }
    if (counts_writes) {
        if (choose_most_written(&samples, &victim)) {
            return victim;
        }
        spare_rarely_written(&samples, &victim);
    } else if (choose_largest(&samples, BUSY_RECORDS, 0, &victim)) {
        return victim;
    }
    /* Many busy keys with large values fill the history before they can be recognized as busy. */
    if (choose_largest(&samples, 2, LARGE_SIZE, &victim)) {
        return victim;
    }
    if (counts_writes) {
        spare_small_keys(&samples, &victim);
    }
    choose_oldest(&samples, &victim);
    return victim;
}
