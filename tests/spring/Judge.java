import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.SortedMap;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.support.SpringApplicationJsonEnvironmentPostProcessor;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import tools.jackson.databind.ObjectMapper;

/** Reads a JSON object of environment variables from each line, and prints what Spring Boot binds with them. */
public class Judge {
    // stacks.py generates settings of these types.
    public record Db(String url, String maxPool, String readOnly, List<String> replicaHosts) {}

    public record Route(String id, List<String> pathRules, Db db, Map<String, String> args) {}

    public record Shop(String name, String retryDelay, Db mainDb, List<String> allowedHosts, List<Route> routes,
            List<List<String>> grid, Map<String, String> levels, Map<Integer, String> codes, Map<String, Db> tenants,
            SortedMap<String, String> imported) {}

    record Request(Map<String, Object> variables) {}

    /** Like the environment of a SpringApplication, it leaves the profiles to the processing of config data. */
    static class Environment extends AbstractEnvironment {
        @Override
        protected String doGetActiveProfilesProperty() {
            return null;
        }

        @Override
        protected String doGetDefaultProfilesProperty() {
            return null;
        }
    }

    static Map<String, Object> bind(Map<String, Object> variables) {
        Environment environment = new Environment();
        environment.getPropertySources().addLast(new SystemEnvironmentPropertySource("systemEnvironment", variables));
        ConfigurationPropertySources.attach(environment);
        try {
            new SpringApplicationJsonEnvironmentPostProcessor().postProcessEnvironment(environment, null);
            ConfigDataEnvironmentPostProcessor.applyTo(environment);
            return Map.of("shop", Binder.get(environment).bindOrCreate("shop", Shop.class),
                    "active", environment.getActiveProfiles(), "default", environment.getDefaultProfiles());
        } catch (RuntimeException error) {
            return Map.of("error", error + ": " + error.getCause());
        }
    }

    public static void main(String[] arguments) throws Exception {
        ObjectMapper json = new ObjectMapper();
        var out = System.out;
        System.setOut(System.err); // for the log
        ((ch.qos.logback.classic.Logger) org.slf4j.LoggerFactory.getLogger("ROOT"))
                .setLevel(ch.qos.logback.classic.Level.ERROR);
        for (Scanner in = new Scanner(System.in, StandardCharsets.UTF_8); in.hasNextLine();) {
            out.write(json.writeValueAsBytes(bind(json.readValue(in.nextLine(), Request.class).variables())));
            out.println();
        }
    }
}
