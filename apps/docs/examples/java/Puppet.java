import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The program that `holdfast certify java -cp FOLDER Puppet` gives its orders to. */
final class Puppet {
  private static final PrintStream OUT = new PrintStream(System.out, true, UTF_8);
  private static final Map<String, CountDownLatch> UNLOCKS = new ConcurrentHashMap<>();
  private static Holdfast client;

  public static void main(String[] words) throws IOException {
    for (Scanner orders = new Scanner(System.in, UTF_8); orders.hasNextLine(); ) {
      String[] order = orders.nextLine().split(" ", 2);
      switch (order[0]) {
        case "lock" -> {
          CountDownLatch unlock = new CountDownLatch(1);
          UNLOCKS.put(order[1], unlock);
          Link.background(() -> hold(order[1], unlock));
        }
        case "unlock" -> UNLOCKS.remove(order[1]).countDown();
        case "fork" -> OUT.println("forked " + new ProcessBuilder("sleep", "60").start().pid());
        default -> throw new IOException("The puppet knows no order " + order[0]);
      }
    }
  }

  private static synchronized Holdfast client() throws IOException, InterruptedException {
    if (client == null || !client.isOpen()) client = Holdfast.connect("java-puppet");
    return client;
  }

  private static void hold(String name, CountDownLatch unlock) {
    try {
      try (Holdfast.Lock lock = client().lock(name, Holdfast.Mode.EX, Duration.ofHours(1))) {
        OUT.println("granted " + name + " " + Long.toUnsignedString(lock.token().orElseThrow()));
        watch(name, lock, unlock);
      }
      unlock.await();
      OUT.println("unlocked " + name);
    } catch (IOException | InterruptedException | TimeoutException error) {
      OUT.println("failed " + name + " " + error);
    }
  }

  private static void watch(String name, Holdfast.Lock lock, CountDownLatch unlock)
      throws InterruptedException {
    do {
      long time = System.currentTimeMillis();
      if (!lock.isHeld()) {
        OUT.println("lost " + name);
        return;
      }
      OUT.println("trusted " + name + " " + time);
    } while (!unlock.await(10, TimeUnit.MILLISECONDS));
  }
}
