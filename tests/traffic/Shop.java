package shop;

import java.io.File;
import java.util.Random;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A server whose settings decide how slow and unreliable it is. Arguments: PORT SETTINGS_FILE. */
@SpringBootApplication(proxyBeanMethods = false)
@RestController
public class Shop {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static File file;

    @GetMapping("/items/{id}")
    ResponseEntity<String> item(@PathVariable("id") long id) throws InterruptedException {
        JsonNode settings = JSON.readTree(file);
        Random random = new Random(id);
        Thread.sleep(Math.round(settings.get("delay_ms").asDouble() * Math.exp(random.nextGaussian() / 2)));
        boolean fails = random.nextDouble() < settings.get("error_rate").asDouble();
        return ResponseEntity.status(fails ? 500 : 200).body(settings.get("v").asString());
    }

    public static void main(String[] args) {
        file = new File(args[1]);
        SpringApplication.run(Shop.class, "--server.address=127.0.0.1", "--server.port=" + args[0],
                "--management.endpoints.web.exposure.include=health,prometheus",
                "--spring.main.banner-mode=off", "--logging.level.root=warn");
    }
}
