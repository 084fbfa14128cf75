/* filter_shapes.h -- the fields that ?filter= can select in each listing (filter/filter.h). */
#ifndef RK_API_CATALOG_FILTER_SHAPES_H
#define RK_API_CATALOG_FILTER_SHAPES_H

#include "registry/fields.h"

/* clang-format off */
#define SHAPE_OF_TEXT      "\"\""
#define SHAPE_OF_OUTPUT    SHAPE_OF_TEXT
#define SHAPE_OF_ADDRESS   SHAPE_OF_TEXT
#define SHAPE_OF_STATUS    SHAPE_OF_TEXT
#define SHAPE_OF_NUMBER    "0"
#define SHAPE_OF_FLAG      "false"
#define SHAPE_OF_LIST      "[\"\"]"
#define SHAPE_OF_META      "{\"*\":\"\"}"
#define SHAPE_OF_ADDRESSES SHAPE_OF_META
#define SHAPE_OF_PORTS     "[{\"Name\":\"\",\"Port\":0,\"Default\":false}]"
#define SHAPE_OF_ENDPOINTS "{\"*\":{\"Address\":\"\",\"Port\":0}}"

#define SHAPE_FIELD(identifier, tag, type, max, name, ...)    "\"" name "\":" SHAPE_OF_##type ","
#define SHAPE_PREFIXED(identifier, tag, type, max, name, ...) "\"Service" name "\":" SHAPE_OF_##type ","
/* JSON forbids a trailing comma, so the object ends with a member that supports no operator. */
#define SHAPE_NESTED(FIELDS) "{" FIELDS(SHAPE_FIELD) "\"\":{}},"
#define SHAPE_INDEXES "\"CreateIndex\":0,\"ModifyIndex\":0"
#define SHAPE_NODE(meta) \
    REGISTRY_NODE_FIELDS(SHAPE_FIELD) "\"Node\":\"\",\"Datacenter\":\"\",\"" meta "\":" SHAPE_OF_META ","
#define SHAPE_SERVICE(prefix, FIELD) \
    REGISTRY_SERVICE_FIELDS(FIELD) "\"" prefix "ID\":\"\",\"" prefix "Proxy\":{\"Mode\":\"\"}," \
    "\"" prefix "Weights\":" SHAPE_NESTED(REGISTRY_WEIGHTS_FIELDS) \
    "\"" prefix "Connect\":" SHAPE_NESTED(REGISTRY_CONNECT_FIELDS)

#define FILTER_SHAPE_NODE "{" SHAPE_NODE("Meta") SHAPE_INDEXES "}"
#define FILTER_SHAPE_SERVICE \
    "{" SHAPE_SERVICE("", SHAPE_FIELD) "\"Service\":\"\",\"PeerName\":\"\",\"Datacenter\":\"\"," SHAPE_INDEXES "}"
#define FILTER_SHAPE_CHECK \
    "{" REGISTRY_CHECK_FIELDS(SHAPE_FIELD) "\"Node\":\"\",\"CheckID\":\"\",\"ServiceName\":\"\"," \
    "\"ServiceTags\":[\"\"],\"Type\":\"\",\"Interval\":\"\",\"Timeout\":\"\",\"ExposedPort\":0," SHAPE_INDEXES "}"
/* For catalog/service and catalog/services. */
#define FILTER_SHAPE_INSTANCE \
    "{" SHAPE_NODE("NodeMeta") SHAPE_SERVICE("Service", SHAPE_PREFIXED) "\"ServiceName\":\"\"," SHAPE_INDEXES "}"
/* clang-format on */

#define FILTER_SHAPE_HEALTH                                             \
    "{\"Node\":" FILTER_SHAPE_NODE ",\"Service\":" FILTER_SHAPE_SERVICE \
    ",\"Checks\":[" FILTER_SHAPE_CHECK "]}"

#define FILTER_SHAPE_EVENT                                                                      \
    "{\"ID\":\"\",\"Name\":\"\",\"NodeFilter\":\"\",\"ServiceFilter\":\"\",\"TagFilter\":\"\"," \
    "\"Version\":0,\"LTime\":0}"

#define FILTER_SHAPE_MEMBER \
    "{\"Name\":\"\",\"Addr\":\"\",\"Port\":0,\"Tags\":" SHAPE_OF_META ",\"Status\":0}"

#endif
