// Uses the Java client of openapi-generator. generators.py describes the steps.
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.openapitools.client.Configuration;
import org.openapitools.client.api.*;
import org.openapitools.client.model.*;

public class Main {
    // Every optional parameter is positional. Reflection keeps this program valid when an operation gets another one.
    @SuppressWarnings("unchecked")
    static <T> T call(Object api, String name, Map<String, ?> named) throws Exception {
        Method method = Arrays.stream(api.getClass().getMethods()).filter(m -> m.getName().equals(name)).findAny().get();
        Map<String, ?> unused = new HashMap<>(named);
        Object[] arguments = Arrays.stream(method.getParameters()).map(p -> unused.remove(p.getName())).toArray();
        assert unused.isEmpty() : name + " lacks " + unused.keySet();
        return (T) method.invoke(api, arguments);
    }

    static boolean put(String key, String value, Map<String, ?> options) throws Exception {
        Map<String, Object> named = new HashMap<>(options);
        named.putAll(Map.of("key", key, "body", Files.writeString(Path.of("value"), value).toFile()));
        return call(new KvApi(), "kvPut", named);
    }

    static List<?> read(Map<String, ?> named) throws Exception {
        return (List<?>) Main.<KeyRead>call(new KvApi(), "kvGet", named).getActualInstance();
    }

    public static void main(String[] arguments) throws Exception {
        Configuration.getDefaultApiClient().setBasePath(arguments[0]);
        String key = "app/db.json";
        assert put(key, "{\"pool\":1}", Map.of()) && put(key + ".old", "old", Map.of());
        Entry entry = (Entry) read(Map.of("key", key)).get(0);
        assert new String(entry.getValue()).equals("{\"pool\":1}");
        assert put(key, "{\"pool\":2}", Map.of("cas", entry.getModifyIndex()));
        assert !put(key, "{\"pool\":3}", Map.of("cas", entry.getModifyIndex()));
        call(new KvApi(), "kvPatch", Map.of("key", key, "requestBody", Map.of("pool", 30)));

        entry = (Entry) read(Map.of("key", key, "index", entry.getModifyIndex())).get(0);
        long began = System.nanoTime();
        read(Map.of("key", key, "index", entry.getModifyIndex(), "wait", "1s"));
        assert System.nanoTime() - began > 0.9e9;
        // KeyRead keeps only the first of its three kinds of list.
        okhttp3.Call names = call(new KvApi(), "kvGetCall", Map.of("key", "app/", "keys", true));
        assert names.execute().body().string().strip().equals("[\"app/db.json\",\"app/db.json.old\"]");
        assert ((Entry) read(Map.of("key", "app/", "recurse", true)).get(1)).getKey().equals(key + ".old");

        TxnOperationKV guard = new TxnOperationKV().verb(TxnOperationKV.VerbEnum.CHECK_INDEX).key(key).index(entry.getModifyIndex());
        TxnOperationKV copy = new TxnOperationKV().verb(TxnOperationKV.VerbEnum.SET).key("app/copy").value(entry.getValue());
        call(new KvApi(), "txn", Map.of("txnOperation", List.of(new TxnOperation().KV(guard), new TxnOperation().KV(copy))));
        call(new KvApi(), "kvDelete", Map.of("key", key, "recurse", false));

        Created session = call(new SessionApi(), "sessionCreate", Map.of("sessionCreateRequest", new SessionCreateRequest().TTL("1h")));
        assert put("app/lock", "mine", Map.of("acquire", session.getID()));

        AgentCheck check = new AgentCheck().TTL(new CheckDefinitionTTL("1h"));
        call(new AgentApi(), "agentServiceRegister", Map.of("serviceRegistration", new ServiceRegistration().name("web").port(8080).check(check)));
        call(new AgentApi(), "agentCheckPass", Map.of("check", "service:web"));
        List<HealthInstance> instances = call(new CatalogApi(), "healthService", Map.of("service", "web", "passing", true));
        assert instances.get(0).getService().getPort() == 8080;
    }
}
