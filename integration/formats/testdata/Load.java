import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Properties;
import java.util.TreeSet;

/** Loads each line of a file as properties, and prints them. Both are in hexadecimal. */
public final class Load {
    private Load() {}

    public static void main(String[] args) throws IOException {
        for (String line : Files.readAllLines(Path.of(args[0]))) {
            Properties properties = new Properties();
            TreeSet<String> pairs = new TreeSet<>();
            try {
                properties.load(new ByteArrayInputStream(HexFormat.of().parseHex(line)));
                properties.forEach((key, value) -> pairs.add(hex(key) + "=" + hex(value)));
            } catch (IllegalArgumentException malformed) {
                pairs.add("error");
            }
            System.out.println("[" + String.join(" ", pairs) + "]");
        }
    }

    private static String hex(Object text) {
        return HexFormat.of().formatHex(text.toString().getBytes(StandardCharsets.UTF_8));
    }
}
