import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** The connection to an agent. A thread of its own writes, so a hung agent blocks no caller. */
final class Link {
  private static final byte[] END = {};
  private final BlockingQueue<byte[]> unsent = new LinkedBlockingQueue<>();
  private final BufferedReader input;

  Link() throws IOException {
    String path = System.getenv("HOLDFAST_AGENT");
    if (path != null && !path.isEmpty()) {
      SocketChannel socket = connect(path);
      // In Java 17, a stream on the socket itself cannot read while another one writes.
      input = new BufferedReader(Channels.newReader(new Reading(socket), UTF_8));
      background(() -> pump(bytes -> socket.write(ByteBuffer.wrap(bytes)), socket));
      return;
    }
    // The program setsid keeps Ctrl-C from the agent. Java has no call for that.
    List<String> command = new File("/usr/bin/setsid").canExecute()
        ? List.of("/usr/bin/setsid", "holdfast", "agent") : List.of("holdfast", "agent");
    Process child =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    input = child.inputReader(UTF_8);
    var output = child.getOutputStream();
    background(() -> pump(bytes -> { output.write(bytes); output.flush(); }, output));
  }

  /** Waits for the next line, and gives null at the end of the connection. */
  Map<String, String> read() throws IOException {
    String line = input.readLine();
    return line == null ? null : Json.read(line);
  }

  void send(Map<String, Object> fields) {
    unsent.add(Json.write(fields).getBytes(UTF_8));
  }

  void close() {
    unsent.add(END);
  }

  static void background(Runnable work) {
    Thread thread = new Thread(work, "holdfast");
    thread.setDaemon(true);
    thread.start();
  }

  private static SocketChannel connect(String path) throws IOException {
    try {
      return SocketChannel.open(UnixDomainSocketAddress.of(path));
    } catch (IOException error) {
      throw new IOException("No agent answers at " + path + ". Check HOLDFAST_AGENT.", error);
    }
  }

  private void pump(Sink sink, java.io.Closeable output) {
    try (output) {
      for (byte[] line = unsent.take(); line != END; line = unsent.take()) sink.write(line);
    } catch (IOException | InterruptedException error) {
      // A write fails only when the agent has gone, and the reader reports that.
    }
  }

  private interface Sink {
    void write(byte[] bytes) throws IOException;
  }

  private record Reading(SocketChannel socket) implements ReadableByteChannel {
    public int read(ByteBuffer buffer) throws IOException { return socket.read(buffer); }
    public boolean isOpen() { return socket.isOpen(); }
    public void close() throws IOException { socket.close(); }
  }
}
