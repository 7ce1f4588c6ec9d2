import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The driver of Kafka's Java client for tests/bench/peers/compare. jobs.py describes the
 * protocol. Arguments: the addresses, and optionally the file of a CA.
 */
public final class KafkaLoad {
  private static final int NODES = 3;
  private static final int CONSUMERS_MAX = 4;
  private static final int FULL_BATCHES_PARTITIONS_MAX = 256;
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  /** The largest batches that brokers take as they come: smaller ones are slower. */
  private static final Map<String, Object> FULL_BATCHES =
      Map.of("batch.size", 1_000_000, "max.request.size", 4_000_000, "linger.ms", 20);

  /** With a smaller buffer, the batches of so many partitions are sent almost empty. */
  private static final Map<String, Object> MANY_BATCHES =
      Map.of(
          "buffer.memory", 1L << 30,
          "batch.size", 256 << 10,
          "max.request.size", 16_000_000,
          "linger.ms", 2_000);

  private static final Map<String, Object> LARGE_FETCHES =
      Map.of(
          "max.poll.records", 10_000,
          "max.partition.fetch.bytes", 4 << 20,
          "fetch.max.wait.ms", 10,
          "receive.buffer.bytes", -1);

  /** Records that come during a request go with the next, which beats concurrent requests. */
  private static final Map<String, Object> IMMEDIATELY =
      Map.of("linger.ms", 0, "max.in.flight.requests.per.connection", 1);

  public record Job(
      String verb,
      String stream,
      int shards,
      String file,
      int size,
      int keys,
      int count,
      String codec,
      String target,
      int inFlight,
      int readers,
      int rate,
      int burst) {}

  private final BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
  private final PrintStream output = new PrintStream(System.out, /* autoFlush= */ true);
  private final Map<String, Object> connection = new HashMap<>();
  private final Map<String, byte[][]> samplesByFile = new HashMap<>();

  private KafkaLoad(String[] arguments) {
    connection.put("bootstrap.servers", arguments[0]);
    if (arguments.length > 1) {
      connection.put("security.protocol", "SSL");
      connection.put("ssl.truststore.type", "PEM");
      connection.put("ssl.truststore.location", arguments[1]);
    }
  }

  public static void main(String[] arguments) throws Exception {
    KafkaLoad load = new KafkaLoad(arguments);
    System.setOut(System.err); // Kafka's client logs there.
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
    ObjectMapper json =
        new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
    try (Admin admin = Admin.create(load.connection)) {
      while (admin.describeCluster().nodes().get().size() < NODES) Thread.sleep(100);
      for (String line; (line = load.input.readLine()) != null; ) {
        Job job = json.readValue(line, Job.class);
        switch (job.verb()) {
          case "create" -> load.create(admin, job);
          case "delete" -> load.delete(admin, job);
          case "put" -> load.put(job);
          case "read" -> load.read(job);
          default -> throw new IllegalArgumentException(line);
        }
      }
    }
  }

  private static void fail(Throwable error) {
    error.printStackTrace();
    System.exit(1);
  }

  private void awaitStart() throws IOException {
    output.println("ready");
    if (input.readLine() == null) System.exit(1);
  }

  private void finish() {
    output.println("{}");
  }

  private byte[][] samples(Job job) throws IOException {
    if (!samplesByFile.containsKey(job.file())) {
      byte[] all = Files.readAllBytes(Path.of(job.file()));
      samplesByFile.put(
          job.file(),
          IntStream.range(0, all.length / job.size())
              .mapToObj(i -> Arrays.copyOfRange(all, i * job.size(), (i + 1) * job.size()))
              .toArray(byte[][]::new));
    }
    return samplesByFile.get(job.file());
  }

  /** An idempotent producer can hang if its first batch comes before a partition's leader. */
  private void create(Admin admin, Job job) throws Exception {
    admin.createTopics(List.of(new NewTopic(job.stream(), job.shards(), (short) NODES))).all().get();
    Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
    for (int i = 0; i < job.shards(); ++i) {
      ends.put(new TopicPartition(job.stream(), i), OffsetSpec.latest());
    }
    for (long start = System.nanoTime(); ; Thread.sleep(100)) {
      try {
        admin.listOffsets(ends).all().get();
        break;
      } catch (ExecutionException error) {
        if (System.nanoTime() - start > PATIENCE.toNanos()) throw error;
      }
    }
    finish();
  }

  private void delete(Admin admin, Job job) throws Exception {
    admin.deleteTopics(List.of(job.stream())).all().get();
    finish();
  }

  private KafkaProducer<byte[], byte[]> producer(Job job) {
    Map<String, Object> settings = new HashMap<>(connection);
    settings.put("acks", "all");
    settings.put("enable.idempotence", true);
    settings.put("send.buffer.bytes", -1);
    settings.put("compression.type", job.codec());
    settings.put("compression.zstd.level", 1); // Trireme's level.
    settings.put("buffer.memory", Math.max(32, 3L * job.shards()) << 20);
    if (job.inFlight() > 0) {
      settings.putAll(IMMEDIATELY);
    } else {
      settings.putAll(job.shards() > FULL_BATCHES_PARTITIONS_MAX ? MANY_BATCHES : FULL_BATCHES);
    }
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  private void put(Job job) throws Exception {
    byte[][] samples = samples(job);
    byte[][] keys =
        IntStream.range(0, job.keys()).mapToObj(i -> ("key-" + i).getBytes()).toArray(byte[][]::new);
    Semaphore free = job.inFlight() > 0 ? new Semaphore(job.inFlight()) : null;
    Callback onWritten =
        (written, error) -> {
          if (error != null) fail(error);
          if (free != null) free.release();
        };
    try (var producer = producer(job)) {
      for (int i = 0; i < job.count(); ++i) {
        if (i == keys.length) {
          producer.flush();
          awaitStart();
        }
        if (free != null) free.acquire();
        producer.send(
            new ProducerRecord<>(job.stream(), keys[i % keys.length], samples[i % samples.length]),
            onWritten);
      }
      producer.flush();
      finish();
    }
  }

  private void read(Job job) throws Exception {
    byte[][] samples = samples(job);
    int count = Math.min(job.shards(), CONSUMERS_MAX);
    List<KafkaConsumer<byte[], byte[]>> consumers = new ArrayList<>();
    List<Thread> threads = new ArrayList<>();
    long total = 0;
    for (int first = 0; first < count; ++first) {
      Map<String, Object> settings = new HashMap<>(connection);
      settings.putAll(LARGE_FETCHES);
      var consumer =
          new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
      List<TopicPartition> partitions = new ArrayList<>();
      for (int i = first; i < job.shards(); i += count) {
        partitions.add(new TopicPartition(job.stream(), i));
      }
      consumer.assign(partitions);
      partitions.forEach(partition -> consumer.seek(partition, 0));
      long records = consumer.endOffsets(partitions).values().stream().mapToLong(end -> end).sum();
      total += records;
      consumers.add(consumer);
      threads.add(new Thread(() -> readAndCheck(consumer, records, job.keys(), samples)));
    }
    if (total != job.count()) throw new IllegalStateException(total + " records are stored");
    awaitStart();
    threads.forEach(Thread::start);
    for (Thread thread : threads) thread.join();
    finish();
    consumers.forEach(KafkaConsumer::close);
  }

  private static void readAndCheck(
      KafkaConsumer<byte[], byte[]> consumer, long count, int keys, byte[][] samples) {
    int[] rounds = new int[keys];
    for (long read = 0; read < count; ) {
      for (var record : consumer.poll(PATIENCE)) {
        byte[] key = record.key();
        int index = 0;
        for (int at = "key-".length(); at < key.length; ++at) index = index * 10 + key[at] - '0';
        int number = index + rounds[index]++ * keys;
        if (!Arrays.equals(record.value(), samples[number % samples.length])) {
          throw new IllegalStateException("record " + number + " differs from the one that was put");
        }
        ++read;
      }
    }
  }
}
