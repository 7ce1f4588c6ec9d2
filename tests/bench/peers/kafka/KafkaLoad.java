import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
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
 * With the system property "authority", the file of a CA, it uses TLS. With "keyed", it measures
 * only the load of 1,000 partitions. Prints the figures as JSON. A figure of bulk puts or reads is
 * that of the fastest compression codec.
 */
public final class KafkaLoad {
  private static final int NODES = 3;
  private static final int KIBIBYTE = 1024;
  private static final int KEYED_PARTITIONS = 1_000;
  private static final List<String> CODECS = List.of("none", "lz4", "zstd");
  private static final String AUTHORITY = System.getProperty("authority");
  private static final boolean KEYED = Boolean.getBoolean("keyed");
  private static final int PER_SECOND = 1_000;
  private static final int NO_LIMIT = Integer.MAX_VALUE;
  private static final Duration WARM_UP = Duration.ofSeconds(45);
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** The largest batches that brokers take as they come: smaller ones are slower. */
  private static final Map<String, Object> FULL_BATCHES =
      Map.of("batch.size", 1_000_000, "max.request.size", 4_000_000, "linger.ms", 5);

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
          "receive.buffer.bytes", -1);

  /** What comes while a request is under way goes with the next: faster than many at once. */
  private static final Map<String, Object> AT_ONCE =
      Map.of("linger.ms", 0, "max.in.flight.requests.per.connection", 1);

  private final String addresses;
  private final List<ProcessHandle> processes;
  private final byte[][] keys =
      IntStream.range(0, KEYED ? 19_997 : 997)
          .mapToObj(i -> ("key-" + i).getBytes())
          .toArray(byte[][]::new);

  private final byte[][] events;
  private final byte[][] smallEvents;
  private final byte[][] randomRecords;
  private String keyedTopic;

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

  /** Level 1 is what Trireme uses. */
  private static Map<String, Object> compressed(Map<String, Object> batches, String codec) {
    Map<String, Object> settings = new HashMap<>(batches);
    settings.put("compression.type", codec);
    settings.put("compression.zstd.level", 1);
    return settings;
  }

  private Map<String, Object> connected(Map<String, Object> settings) {
    Map<String, Object> all = new HashMap<>(settings);
    all.put("bootstrap.servers", addresses);
    if (AUTHORITY != null) {
      all.put("security.protocol", "SSL");
      all.put("ssl.truststore.type", "PEM");
      all.put("ssl.truststore.location", AUTHORITY);
    }
    return all;
  }

  public static void main(String[] arguments) throws Exception {
    PrintStream figures = System.out;
    System.setOut(System.err); // Kafka's client logs there.
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, error) -> {
          error.printStackTrace();
          System.exit(1);
        });
    List<ProcessHandle> processes =
        Arrays.stream(arguments)
            .skip(3)
            .map(id -> ProcessHandle.of(Long.parseLong(id)).orElseThrow())
            .toList();
    KafkaLoad load = new KafkaLoad(arguments[0], Path.of(arguments[2]), processes);
    int seconds = Integer.parseInt(arguments[1]);
    load.awaitNodes();
    load.warmUp();
    figures.println(
        load.measure(seconds).entrySet().stream()
            .map(figure -> "\"" + figure.getKey() + "\": " + figure.getValue())
            .collect(Collectors.joining(", ", "{", "}")));
  }

  private void awaitNodes() throws Exception {
    try (Admin admin = Admin.create(connected(Map.of()))) {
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
    if (KEYED) {
      // A new topic is much slower than one that has been written to for a while.
      if (keyedTopic == null) keyedTopic = makeTopic(KEYED_PARTITIONS);
      for (String codec : CODECS) {
        Rate put = put(keyedTopic, compressed(MANY_BATCHES, codec), events, NO_LIMIT, 2 * seconds);
        keepBest(figures, "put_keyed", codec, put);
      }
      return figures;
    }
    for (String codec : CODECS) {
      putAndRead(figures, "1k", codec, events, seconds);
      putAndRead(figures, "100b", codec, smallEvents, seconds);
    }
    String topic = makeTopic(4);
    figures.put(
        "put_random", put(topic, FULL_BATCHES, randomRecords, NO_LIMIT, seconds).perSecond());
    figures.put("few_4", put(topic, AT_ONCE, events, 64, seconds).perSecond());
    figures.put("few_8", put(makeTopic(8), AT_ONCE, events, 64, seconds).perSecond());
    double[] latencies = push(makeTopic(4), seconds);
    figures.put("push_p50", latencies[latencies.length / 2]);
    figures.put("push_p99", latencies[latencies.length * 99 / 100]);
    return figures;
  }

  private void putAndRead(
      Map<String, Double> figures, String size, String codec, byte[][] samples, int seconds)
      throws Exception {
    String topic = makeTopic(4);
    Rate put = put(topic, compressed(FULL_BATCHES, codec), samples, NO_LIMIT, seconds);
    keepBest(figures, "put_" + size, codec, put);
    keepBest(figures, "read_" + size, codec, readAll(topic, put.records()));
  }

  private static void keepBest(Map<String, Double> figures, String name, String codec, Rate rate) {
    figures.put(name + "/" + codec, rate.perSecond());
    if (rate.perSecond() < figures.getOrDefault(name, 0.0)) return;
    figures.put(name, rate.perSecond());
    figures.put(name + "_cpu", rate.cpuMicros());
  }

  private KafkaConsumer<byte[], byte[]> consumer(
      String topic, IntStream numbers, Map<String, Object> settings) {
    var consumer =
        new KafkaConsumer<>(
            connected(settings), new ByteArrayDeserializer(), new ByteArrayDeserializer());
    List<TopicPartition> partitions = numbers.mapToObj(i -> new TopicPartition(topic, i)).toList();
    consumer.assign(partitions);
    consumer.seekToBeginning(partitions);
    return consumer;
  }

  /** Each partition has a consumer and a thread, as each of Trireme's shards has. */
  private Rate readAll(String topic, long count) throws InterruptedException {
    List<KafkaConsumer<byte[], byte[]>> consumers = new ArrayList<>();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < 4; ++i) {
      var consumer = consumer(topic, IntStream.of(i), LARGE_FETCHES);
      long end = consumer.endOffsets(consumer.assignment()).values().iterator().next();
      consumers.add(consumer);
      threads.add(
          new Thread(
              () -> {
                for (long read = 0; read < end; ) read += poll(consumer).count();
              }));
    }
    double cpu = cpuMicros();
    long start = System.nanoTime();
    threads.forEach(Thread::start);
    for (Thread thread : threads) thread.join();
    double took = (System.nanoTime() - start) / 1e9;
    Rate read = new Rate(count, count / took, (cpuMicros() - cpu) / count);
    consumers.forEach(KafkaConsumer::close);
    return read;
  }

  private String makeTopic(int partitions) throws Exception {
    String topic = "bench-" + System.nanoTime();
    try (Admin admin = Admin.create(connected(Map.of()))) {
      admin.createTopics(List.of(new NewTopic(topic, partitions, (short) NODES))).all().get();
      awaitLeaders(admin, topic, partitions);
    }
    return topic;
  }

  /** An idempotent producer can hang if its first batch comes before a partition's leader. */
  private static void awaitLeaders(Admin admin, String topic, int partitions) throws Exception {
    Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
    for (int i = 0; i < partitions; ++i) {
      ends.put(new TopicPartition(topic, i), OffsetSpec.latest());
    }
    for (long start = System.nanoTime(); ; Thread.sleep(100)) {
      try {
        admin.listOffsets(ends).all().get();
        return;
      } catch (ExecutionException error) {
        if (System.nanoTime() - start > PATIENCE.toNanos()) throw error;
      }
    }
  }

  /** A producer whose connections and partitions are at work: each key was put once. */
  private KafkaProducer<byte[], byte[]> producer(String topic, Map<String, Object> settings) {
    Map<String, Object> all = connected(settings);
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
  private record Rate(long records, double perSecond, double cpuMicros) {}

  private Rate put(
      String topic, Map<String, Object> settings, byte[][] samples, int inFlight, int seconds)
      throws InterruptedException {
    Semaphore free = new Semaphore(inFlight);
    // Bulk puts to a few partitions are fastest without keys.
    boolean hasKeys = KEYED || inFlight != NO_LIMIT;
    try (var producer = producer(topic, settings)) {
      long records = 0;
      double cpu = cpuMicros();
      long start = System.nanoTime();
      for (; System.nanoTime() - start < seconds * 1e9; ++records) {
        free.acquire();
        byte[] data = samples[(int) (records % samples.length)];
        producer.send(
            new ProducerRecord<>(topic, hasKeys ? keys[(int) (records % keys.length)] : null, data),
            (written, error) -> {
              check(written, error);
              free.release();
            });
      }
      producer.flush();
      double took = (System.nanoTime() - start) / 1e9;
      return new Rate(records, records / took, (cpuMicros() - cpu) / records);
    }
  }

  /** Milliseconds from put to arrival, sorted. */
  private double[] push(String topic, int seconds) throws InterruptedException {
    double[] latencies = new double[seconds * PER_SECOND];
    try (var producer = producer(topic, AT_ONCE);
        var consumer = consumer(topic, IntStream.range(0, 4), Map.of())) {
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
