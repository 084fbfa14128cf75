/* filter_shapes.h -- what the items of each list may have, for ?filter= (filter/filter.h). */
#ifndef RK_API_CATALOG_FILTER_SHAPES_H
#define RK_API_CATALOG_FILTER_SHAPES_H

#define SHAPE_MAP     "{\"*\":\"\"}"
#define SHAPE_INDEXES "\"CreateIndex\":0,\"ModifyIndex\":0"
#define SHAPE_PLACES  "{\"*\":{\"Address\":\"\",\"Port\":0}}"
#define SHAPE_WEIGHTS "{\"Passing\":0,\"Warning\":0}"

#define FILTER_SHAPE_NODE                                              \
    "{\"ID\":\"\",\"Node\":\"\",\"Address\":\"\",\"Datacenter\":\"\"," \
    "\"TaggedAddresses\":" SHAPE_MAP ",\"Meta\":" SHAPE_MAP "," SHAPE_INDEXES "}"

#define FILTER_SHAPE_SERVICE                                                                   \
    "{\"Kind\":\"\",\"ID\":\"\",\"Service\":\"\",\"Tags\":[\"\"],\"Address\":\"\",\"Port\":0," \
    "\"TaggedAddresses\":" SHAPE_PLACES ",\"Meta\":" SHAPE_MAP ",\"SocketPath\":\"\","         \
    "\"Weights\":" SHAPE_WEIGHTS ",\"EnableTagOverride\":false,\"Proxy\":{\"Mode\":\"\"},"     \
    "\"Connect\":{\"Native\":false},\"PeerName\":\"\",\"Datacenter\":\"\"," SHAPE_INDEXES "}"

#define FILTER_SHAPE_CHECK                                                            \
    "{\"Node\":\"\",\"CheckID\":\"\",\"Name\":\"\",\"Status\":\"\",\"Notes\":\"\","   \
    "\"Output\":\"\",\"ServiceID\":\"\",\"ServiceName\":\"\",\"ServiceTags\":[\"\"]," \
    "\"Type\":\"\",\"Interval\":\"\",\"Timeout\":\"\",\"ExposedPort\":0," SHAPE_INDEXES "}"

/* Of catalog/service; catalog/services asks the same of each instance. */
#define FILTER_SHAPE_INSTANCE                                                                 \
    "{\"ID\":\"\",\"Node\":\"\",\"Address\":\"\",\"Datacenter\":\"\","                        \
    "\"TaggedAddresses\":" SHAPE_MAP ",\"NodeMeta\":" SHAPE_MAP ",\"ServiceKind\":\"\","      \
    "\"ServiceID\":\"\",\"ServiceName\":\"\",\"ServiceTags\":[\"\"],\"ServiceAddress\":\"\"," \
    "\"ServiceTaggedAddresses\":" SHAPE_PLACES ",\"ServiceWeights\":" SHAPE_WEIGHTS ","       \
    "\"ServiceMeta\":" SHAPE_MAP ",\"ServicePort\":0,\"ServiceSocketPath\":\"\","             \
    "\"ServiceEnableTagOverride\":false,\"ServiceProxy\":{\"Mode\":\"\"},"                    \
    "\"ServiceConnect\":{\"Native\":false}," SHAPE_INDEXES "}"

#define FILTER_SHAPE_HEALTH                                             \
    "{\"Node\":" FILTER_SHAPE_NODE ",\"Service\":" FILTER_SHAPE_SERVICE \
    ",\"Checks\":[" FILTER_SHAPE_CHECK "]}"

#define FILTER_SHAPE_EVENT                                                                      \
    "{\"ID\":\"\",\"Name\":\"\",\"NodeFilter\":\"\",\"ServiceFilter\":\"\",\"TagFilter\":\"\"," \
    "\"Version\":0,\"LTime\":0}"

#define FILTER_SHAPE_MEMBER \
    "{\"Name\":\"\",\"Addr\":\"\",\"Port\":0,\"Tags\":" SHAPE_MAP ",\"Status\":0}"

#endif
