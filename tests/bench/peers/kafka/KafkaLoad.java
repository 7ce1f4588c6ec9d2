import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The workloads of tests/bench/peers/compare on a Kafka cluster. Arguments: its addresses, the
 * seconds to measure each for, the directory of the sample records, and the ids of its processes.
 * Prints the figures as JSON.
 */
public final class KafkaLoad {
  private static final int NODES = 3;
  private static final int KIBIBYTE = 1024;
  private static final int PER_SECOND = 1_000;
  private static final int NO_LIMIT = Integer.MAX_VALUE;
  private static final Duration WARM_UP = Duration.ofSeconds(45);
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** The largest batches that brokers take as they come: smaller ones are slower. */
  private static final Map<String, Object> FULL_BATCHES =
      Map.of("batch.size", 1_000_000, "max.request.size", 4_000_000, "linger.ms", 5);

  /** What comes while a request is under way goes with the next: faster than many at once. */
  private static final Map<String, Object> AT_ONCE =
      Map.of("linger.ms", 0, "max.in.flight.requests.per.connection", 1);

  private final String addresses;
  private final List<ProcessHandle> processes;
  private final byte[][] keys =
      IntStream.range(0, 997).mapToObj(i -> ("key-" + i).getBytes()).toArray(byte[][]::new);

  private final byte[][] events;
  private final byte[][] smallEvents;
  private final byte[][] randomRecords;

  private KafkaLoad(String addresses, Path samples, List<ProcessHandle> processes)
      throws IOException {
    this.addresses = addresses;
    this.processes = processes;
    events = read(samples.resolve("json-1024"), KIBIBYTE);
    smallEvents = read(samples.resolve("json-100"), 100);
    randomRecords = read(samples.resolve("random-1024"), KIBIBYTE);
  }

  private static byte[][] read(Path file, int size) throws IOException {
    byte[] all = Files.readAllBytes(file);
    return IntStream.range(0, all.length / size)
        .mapToObj(i -> Arrays.copyOfRange(all, i * size, (i + 1) * size))
        .toArray(byte[][]::new);
  }

  /** Level 1 is what Trireme's producer uses in this comparison. */
  private static Map<String, Object> compressedWith(String codec) {
    Map<String, Object> settings = new HashMap<>(FULL_BATCHES);
    settings.put("compression.type", codec);
    settings.put("compression.zstd.level", 1);
    return settings;
  }

  public static void main(String[] arguments) throws Exception {
    List<ProcessHandle> processes =
        Arrays.stream(arguments)
            .skip(3)
            .map(id -> ProcessHandle.of(Long.parseLong(id)).orElseThrow())
            .toList();
    KafkaLoad load = new KafkaLoad(arguments[0], Path.of(arguments[2]), processes);
    int seconds = Integer.parseInt(arguments[1]);
    load.awaitNodes();
    load.warmUp();
    System.out.println(
        load.measure(seconds).entrySet().stream()
            .map(figure -> "\"" + figure.getKey() + "\": " + figure.getValue())
            .collect(Collectors.joining(", ", "{", "}")));
  }

  private void awaitNodes() throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", addresses))) {
      long start = System.nanoTime();
      while (admin.describeCluster().nodes().get().size() < NODES) {
        if (System.nanoTime() - start > PATIENCE.toNanos()) {
          throw new IllegalStateException("not all brokers serve after " + PATIENCE);
        }
        Thread.sleep(100);
      }
    }
  }

  /** On two cores the brokers and this one compile for that long. */
  private void warmUp() throws Exception {
    long start = System.nanoTime();
    while (System.nanoTime() - start < WARM_UP.toNanos()) measure(1);
  }

  private Map<String, Double> measure(int seconds) throws Exception {
    Map<String, Double> figures = new LinkedHashMap<>();
    String topic = makeTopic(4);
    Put kibibytes = put(topic, FULL_BATCHES, events, NO_LIMIT, seconds);
    figures.put("put_1k", kibibytes.perSecond());
    figures.put("put_1k_cpu", kibibytes.cpuMicros());
    Put small = put(topic, FULL_BATCHES, smallEvents, NO_LIMIT, seconds);
    figures.put("put_100b", small.perSecond());
    figures.put("put_100b_cpu", small.cpuMicros());
    figures.put(
        "put_random", put(topic, FULL_BATCHES, randomRecords, NO_LIMIT, seconds).perSecond());
    for (String codec : List.of("lz4", "zstd")) {
      Put compressed = put(topic, compressedWith(codec), events, NO_LIMIT, seconds);
      figures.put("put_" + codec, compressed.perSecond());
    }
    figures.put("few_4", put(topic, AT_ONCE, events, 64, seconds).perSecond());
    figures.put("few_8", put(makeTopic(8), AT_ONCE, events, 64, seconds).perSecond());
    double[] latencies = push(makeTopic(4), seconds);
    figures.put("push_p50", latencies[latencies.length / 2]);
    figures.put("push_p99", latencies[latencies.length * 99 / 100]);
    return figures;
  }

  private String makeTopic(int partitions) throws Exception {
    String topic = "bench-" + System.nanoTime();
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", addresses))) {
      admin.createTopics(List.of(new NewTopic(topic, partitions, (short) NODES))).all().get();
    }
    return topic;
  }

  /** A producer whose connections and partitions are at work: each key was put once. */
  private KafkaProducer<byte[], byte[]> producer(String topic, Map<String, Object> settings) {
    Map<String, Object> all = new HashMap<>(settings);
    all.put("bootstrap.servers", addresses);
    all.put("acks", "all");
    all.put("enable.idempotence", true);
    var producer = new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer());
    for (byte[] key : keys) {
      producer.send(new ProducerRecord<>(topic, key, new byte[0]), this::check);
    }
    producer.flush();
    return producer;
  }

  private void check(RecordMetadata written, Exception error) {
    if (error == null) return;
    error.printStackTrace();
    System.exit(1);
  }

  /** With the servers' CPU for each record. */
  private record Put(double perSecond, double cpuMicros) {}

  private Put put(
      String topic, Map<String, Object> settings, byte[][] samples, int inFlight, int seconds)
      throws InterruptedException {
    Semaphore free = new Semaphore(inFlight);
    try (var producer = producer(topic, settings)) {
      long records = 0;
      double cpu = cpuMicros();
      long start = System.nanoTime();
      for (; System.nanoTime() - start < seconds * 1e9; ++records) {
        free.acquire();
        byte[] data = samples[(int) (records % samples.length)];
        producer.send(
            new ProducerRecord<>(topic, keys[(int) (records % keys.length)], data),
            (written, error) -> {
              check(written, error);
              free.release();
            });
      }
      producer.flush();
      double took = (System.nanoTime() - start) / 1e9;
      return new Put(records / took, (cpuMicros() - cpu) / records);
    }
  }

  /** Milliseconds from put to arrival, sorted. */
  private double[] push(String topic, int seconds) throws InterruptedException {
    double[] latencies = new double[seconds * PER_SECOND];
    Map<String, Object> settings = Map.of("bootstrap.servers", addresses);
    try (var producer = producer(topic, AT_ONCE);
        var consumer =
            new KafkaConsumer<>(
                settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      List<TopicPartition> partitions =
          IntStream.range(0, 4).mapToObj(i -> new TopicPartition(topic, i)).toList();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      for (int there = 0; there < keys.length; ) there += poll(consumer).count();
      Thread putting = new Thread(() -> putEvenly(producer, topic, latencies.length));
      putting.start();
      for (int arrived = 0; arrived < latencies.length; ) {
        for (var record : poll(consumer)) {
          long sent = ByteBuffer.wrap(record.value()).getLong();
          latencies[arrived++] = (System.nanoTime() - sent) / 1e6;
        }
      }
      putting.join();
    }
    Arrays.sort(latencies);
    return latencies;
  }

  private static ConsumerRecords<byte[], byte[]> poll(KafkaConsumer<byte[], byte[]> consumer) {
    ConsumerRecords<byte[], byte[]> records = consumer.poll(PATIENCE);
    if (records.isEmpty()) throw new IllegalStateException("no record for " + PATIENCE);
    return records;
  }

  private void putEvenly(KafkaProducer<byte[], byte[]> producer, String topic, int count) {
    long start = System.nanoTime();
    for (int i = 0; i < count; ++i) {
      long due = start + i * 1_000_000_000L / PER_SECOND;
      while (System.nanoTime() < due) LockSupport.parkNanos(due - System.nanoTime());
      byte[] data = events[i % events.length].clone();
      ByteBuffer.wrap(data).putLong(System.nanoTime());
      producer.send(new ProducerRecord<>(topic, keys[i % keys.length], data), this::check);
    }
  }

  private double cpuMicros() {
    return processes.stream()
        .map(process -> process.info().totalCpuDuration().orElseThrow())
        .mapToDouble(time -> time.toNanos() / 1e3)
        .sum();
  }
}
