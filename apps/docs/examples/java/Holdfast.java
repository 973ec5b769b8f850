import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * One connection to an agent, for any number of threads. The rules are in agent-protocol.md.
 * Copy this file with Link.java and Json.java. Puppet.java shows its use.
 */
public final class Holdfast implements AutoCloseable {
  /** The modes of a lock. Readers take PR, and a writer takes EX. */
  public enum Mode { NL, CR, CW, PR, PW, EX }

  /** A holder was in the way. Any other TimeoutException means that the cluster is unavailable. */
  public static final class Busy extends TimeoutException {
    private static final long serialVersionUID = 1;

    private Busy(String why) {
      super(why);
    }
  }

  private static final String CLOSED = "The program has closed the connection.";
  private static final long ORIGIN = System.nanoTime();
  private final Link link = new Link();
  private final CompletableFuture<Void> greeted = new CompletableFuture<>();
  /** The locks that wait or are held. A request has the number of its lock. */
  private final Map<Long, Lock> locks = new HashMap<>();
  /** The time of day of each ping that a pong may still name, since nanoTime skips a suspend. */
  private final TreeMap<Long, Long> pings = new TreeMap<>();
  private long deadline;
  private long deadlineByDay;
  private long numbers;
  private String ended;
  private boolean isClosing;
  /** Completes when the program knows of each loss so far. Only then may those locks pass on. */
  private CompletableFuture<Void> told = CompletableFuture.completedFuture(null);

  private Holdfast() throws IOException {}

  /** Connects to the agent at HOLDFAST_AGENT, or starts one. Operators see the name. */
  public static Holdfast connect(String name) throws IOException, InterruptedException {
    Holdfast client = new Holdfast();
    long pid = ProcessHandle.current().pid();
    client.link.send(Map.of("kind", "hello", "version", 1, "name", name, "pid", pid));
    Link.background(client::read);
    try {
      await(client.greeted, Duration.ofSeconds(30));
    } catch (TimeoutException error) {
      throw new IOException("The agent has not answered for 30 s. Restart it.", error);
    } finally {
      if (!client.greeted.isDone()) client.close();
    }
    Link.background(client::tick);
    return client;
  }

  /** Waits for a lock, at most for the limit. Threads wait for each other as programs do. */
  public Lock lock(String name, Mode mode, Duration limit)
      throws IOException, InterruptedException, TimeoutException {
    // The agent could not tell which call a line of more than 16,384 bytes was.
    if (name.length() > 255) throw new IOException("A lock's name has at most 255 bytes.");
    Lock lock = request(name, mode, limit);
    try {
      // The agent's timeout does not count in an outage, and it needs a moment to name the cause.
      await(lock.granted, limit.plusMillis(500));
      return lock;
    } catch (InterruptedException | TimeoutException error) {
      lock.close();
      throw error;
    }
  }

  /** False once the connection has ended. Further locks then need a new one. */
  public synchronized boolean isOpen() {
    return isConnected() && !isClosing;
  }

  private boolean isConnected() {
    checkDeadline();
    return ended == null;
  }

  /**
   * Ends all waits, reports each lock as lost, and waits up to 5 s for the unlocks of other
   * threads. A lock that is still held then stays until its unlock, or the end of the process.
   */
  @Override public synchronized void close() {
    isClosing = true;
    for (Lock lock : List.copyOf(locks.values())) {
      if (lock.granted.completeExceptionally(new IOException(CLOSED))) lock.close();
      lock.lost.complete(CLOSED);
    }
    try {
      for (long until = now() + 5_000; now() < until && isHeldElsewhere(); ) wait(10);
    } catch (InterruptedException error) {
      Thread.currentThread().interrupt();
    }
    if (locks.isEmpty()) end(CLOSED);
  }

  private boolean isHeldElsewhere() {
    return locks.values().stream().anyMatch(lock -> lock.taker != Thread.currentThread());
  }

  /** A granted lock. Close it to unlock. */
  public final class Lock implements AutoCloseable {
    private final long number = ++numbers;
    private final Thread taker = Thread.currentThread();
    private final CompletableFuture<Void> granted = new CompletableFuture<>();
    private final CompletableFuture<String> lost = new CompletableFuture<>();
    private final CompletableFuture<String> signal = new CompletableFuture<>();
    /** After a loss the program's code runs in another thread, where it cannot hold up the pings. */
    private final CompletableFuture<Void> signalled = lost.thenAcceptAsync(signal::complete);
    private OptionalLong token = OptionalLong.empty();

    private Lock() {}

    /** The fencing token, in CW, PW and EX. It is unsigned: use Long.compareUnsigned. */
    public OptionalLong token() {
      return token;
    }

    /** Reads the clock, and tells whether the program may still trust the lock. */
    public boolean isHeld() {
      synchronized (Holdfast.this) {
        return isOpen() && locks.containsKey(number);
      }
    }

    /** Completes with the reason when the lock is lost or unlocked, before it passes on. */
    public CompletionStage<String> lost() {
      return signal.copy();
    }

    /** Unlocks, and does not wait for the answer. */
    @Override public void close() {
      signal.complete(lost.getNow("The program has unlocked."));
      synchronized (Holdfast.this) {
        if (!isConnected() || locks.remove(number) == null) return;
        call(Map.of("kind", "unlock", "call", ++numbers, "lock", number));
        if (isClosing && locks.isEmpty()) end(CLOSED);
      }
    }
  }

  private synchronized Lock request(String name, Mode mode, Duration limit) throws IOException {
    if (!isOpen()) throw new IOException(isClosing ? CLOSED : ended);
    Lock lock = new Lock();
    locks.put(lock.number, lock);
    long timeoutMs = Math.max(1, Math.min(limit.toMillis(), Integer.MAX_VALUE));
    call(Map.of("kind", "request", "call", lock.number, "lock", lock.number,
        "name", name, "mode", mode.name(), "alone", true, "timeoutMs", timeoutMs));
    return lock;
  }

  private void call(Map<String, Object> line) {
    pingIfDue();
    link.send(line);
  }

  private void pingIfDue() {
    long sent = now();
    long day = System.currentTimeMillis();
    var last = pings.lastEntry();
    if (last != null && sent - last.getKey() < 250 && day - last.getValue() < 250) return;
    pings.putIfAbsent(sent, day);
    link.send(Map.of("kind", "ping", "sent", sent));
  }

  private synchronized void tick() {
    try {
      for (; isConnected(); wait(25)) if (!locks.isEmpty()) pingIfDue();
    } catch (InterruptedException error) {
      end("The thread that pings was interrupted.");
    }
  }

  private void read() {
    try {
      for (var line = link.read(); line != null; line = link.read()) handle(line);
      end("The agent has ended the connection.");
    } catch (IOException | RuntimeException error) {
      end("The connection to the agent has failed: " + error);
    }
  }

  private synchronized void handle(Map<String, String> line) {
    if (!isConnected()) return;
    String why = line.getOrDefault("detail", line.getOrDefault("reason", line.get("outcome")));
    switch (line.get("kind")) {
      case "hello" -> greeted.complete(null);
      case "pong" -> renew(number(line, "sent"), number(line, "trustMs"));
      case "completion" -> complete(line, why);
      case "lost" -> lose(number(line, "lock"), why);
      case "recall" ->
          told.thenRun(() -> link.send(Map.of("kind", "heard", "recall", number(line, "recall"))));
      case "closed" -> end(why);
      default -> { }
    }
  }

  private void renew(long sent, long trustMs) {
    deadline = sent + trustMs;
    deadlineByDay = pings.getOrDefault(sent, 0L) + trustMs;
    pings.headMap(sent).clear();
  }

  private void complete(Map<String, String> line, String why) {
    Lock lock = locks.get(number(line, "call"));
    if (lock == null) return;
    if (line.get("outcome").equals("timed-out")) {
      boolean isBusy = "busy".equals(line.get("code"));
      lock.granted.completeExceptionally(isBusy ? new Busy(why) : new TimeoutException(why));
    } else if (!line.get("outcome").equals("granted")) {
      lose(lock.number, why);
    } else if (isLate()) {
      end("The grant came after the deadline. Ask again on a new connection.");
    } else {
      String token = line.get("token");
      if (token != null) lock.token = OptionalLong.of(Long.parseUnsignedLong(token));
      lock.granted.complete(null);
    }
  }

  private boolean isLate() {
    return now() >= deadline || System.currentTimeMillis() >= deadlineByDay;
  }

  private void checkDeadline() {
    if (isLate() && locks.values().stream().anyMatch(lock -> lock.granted.isDone())) {
      end("The deadline has passed without an answer from the agent.");
    }
  }

  private void lose(long number, String why) {
    Lock lock = locks.remove(number);
    if (lock == null) return;
    lock.granted.completeExceptionally(new IOException(why));
    lock.lost.complete(why);
    told = CompletableFuture.allOf(told, lock.signalled);
  }

  private synchronized void end(String why) {
    if (ended != null) return;
    ended = why;
    greeted.completeExceptionally(new IOException(why));
    for (long number : List.copyOf(locks.keySet())) lose(number, why);
    told.thenRun(link::close);
  }

  private static void await(CompletableFuture<Void> answer, Duration limit)
      throws IOException, InterruptedException, TimeoutException {
    try {
      answer.get(TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS);
    } catch (ExecutionException error) {
      if (error.getCause() instanceof TimeoutException late) throw late;
      throw new IOException(error.getCause().getMessage(), error.getCause());
    }
  }

  private static long number(Map<String, String> line, String field) {
    return Long.parseLong(line.get(field));
  }

  private static long now() {
    return (System.nanoTime() - ORIGIN) / 1_000_000;
  }
}
