// Uses the client of openapi-generator. See use_client() in generators.py.
import java.io.File;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.openapitools.client.Configuration;
import org.openapitools.client.api.*;
import org.openapitools.client.model.*;

public class Main {
    // Every optional parameter is positional. Reflection keeps this program valid when an operation gets another one.
    static Object call(Object api, String name, Object first, File body) throws Exception {
        Method method = Arrays.stream(api.getClass().getMethods()).filter(m -> m.getName().equals(name)).findAny().get();
        Object[] arguments = new Object[method.getParameterCount()];
        arguments[0] = first;
        arguments[arguments.length - 1] = body;
        return method.invoke(api, arguments);
    }

    static void put(String key, byte[] value) throws Exception {
        call(new KvApi(), "kvPut", key, Files.write(Path.of("value"), value).toFile());
    }

    public static void main(String[] arguments) throws Exception {
        Configuration.getDefaultApiClient().setBasePath(arguments[0]);
        put("app/a", "blue".getBytes());
        List<?> entries = (List<?>) ((KeyRead) call(new KvApi(), "kvGet", "app/a", null)).getActualInstance();
        put("app/b", ((Entry) entries.get(0)).getValue());
        call(new KvApi(), "kvDelete", "app/a", null);
        AgentCheck check = new AgentCheck().TTL(new CheckDefinitionTTL("1h"));
        call(new AgentApi(), "agentServiceRegister", new ServiceRegistration().name("web").port(8080).check(check), null);
    }
}
