import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Properties;

/** Reads one .properties file from each line, and prints its NAME:VALUE pairs. All text is UTF-8 in hexadecimal. */
public class Judge {
    static String hex(Object text) {
        return HexFormat.of().formatHex(text.toString().getBytes(StandardCharsets.UTF_8));
    }

    public static void main(String[] arguments) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; System.out.println()) {
            var properties = new Properties();
            properties.load(new StringReader(new String(HexFormat.of().parseHex(line), StandardCharsets.UTF_8)));
            properties.forEach((name, value) -> System.out.print(hex(name) + ":" + hex(value) + " "));
        }
    }
}
