import com.amazonaws.services.schemaregistry.common.Schema;
import com.amazonaws.services.schemaregistry.common.configs.GlueSchemaRegistryConfiguration;
import com.amazonaws.services.schemaregistry.deserializers.GlueSchemaRegistryDeserializer;
import com.amazonaws.services.schemaregistry.deserializers.GlueSchemaRegistryDeserializerImpl;
import com.amazonaws.services.schemaregistry.serializers.GlueSchemaRegistrySerializer;
import com.amazonaws.services.schemaregistry.serializers.GlueSchemaRegistrySerializerImpl;
import com.amazonaws.services.schemaregistry.utils.AWSSchemaRegistryConstants;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;

/**
 * AWS's serialiser registers the schemas of what it writes, its deserialiser
 * finds them: in all formats, over versions that may follow each other, and none
 * that may not.
 */
public final class Schemas {
  private static final String ORDER = "{\"type\": \"record\", \"name\": \"Order\", \"fields\": ["
      + "{\"name\": \"id\", \"type\": \"long\"}%s]}";
  private static final String NOTE =
      ", {\"name\": \"note\", \"type\": \"string\", \"default\": \"\"}";
  private static final String WITHOUT_DEFAULT = ", {\"name\": \"total\", \"type\": \"int\"}";

  private final GlueSchemaRegistrySerializer serializer;
  private final GlueSchemaRegistryDeserializer deserializer;

  private Schemas() {
    var credentials = EnvironmentVariableCredentialsProvider.create();
    GlueSchemaRegistryConfiguration settings = new GlueSchemaRegistryConfiguration(
        Map.<String, Object>of(AWSSchemaRegistryConstants.AWS_REGION, System.getenv("AWS_REGION"),
            AWSSchemaRegistryConstants.AWS_ENDPOINT, System.getenv("AWS_ENDPOINT_URL"),
            AWSSchemaRegistryConstants.SCHEMA_AUTO_REGISTRATION_SETTING, "true",
            AWSSchemaRegistryConstants.REGISTRY_NAME, "compat"));
    serializer = new GlueSchemaRegistrySerializerImpl(credentials, settings);
    deserializer = new GlueSchemaRegistryDeserializerImpl(credentials, settings);
  }

  public static void main(String[] arguments) {
    Schemas schemas = new Schemas();
    long start = System.nanoTime();
    schemas.comesBack("AVRO", "orders", String.format(ORDER, ""));
    schemas.comesBack("AVRO", "orders", String.format(ORDER, NOTE));
    schemas.comesBack("JSON", "events", "{\"type\": \"object\"}");
    schemas.comesBack(
        "PROTOBUF", "prices", "syntax = \"proto3\";\nmessage Price { int64 cents = 1; }");
    // The serialiser would sleep for 3 s each time if one was not AVAILABLE.
    check((System.nanoTime() - start) / 1_000_000_000 < 10, "registering took seconds");
    try {
      schemas.comesBack("AVRO", "orders", String.format(ORDER, NOTE + WITHOUT_DEFAULT));
    } catch (RuntimeException error) {
      String causes = error.toString();
      for (Throwable cause = error.getCause(); cause != null; cause = cause.getCause()) {
        causes += "\n" + cause;
      }
      String reason = "Order.total is missing from the writer's schema, and has no default";
      check(causes.contains(reason), causes);
      System.out.println("ok");
      System.exit(0);
    }
    check(false, "a version was taken that breaks the compatibility");
  }

  private void comesBack(String format, String name, String definition) {
    byte[] data = "{\"id\": 1}".getBytes(StandardCharsets.UTF_8);
    byte[] written = serializer.encode("compat", new Schema(definition, format, name), data);
    check(deserializer.canDeserialize(written), "it has no schema's id");
    check(Arrays.equals(deserializer.getData(written), data), "other data");
    Schema schema = deserializer.getSchema(written);
    check(schema.getSchemaDefinition().equals(definition) && schema.getDataFormat().equals(format),
        "another schema: " + schema);
    System.out.println("  " + format + " " + name);
  }

  private static void check(boolean holds, String what) {
    if (!holds)
      throw new AssertionError(what);
  }
}
