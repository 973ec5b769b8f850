// @module-tag extended
import { execFile, spawnSync } from 'node:child_process'
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { startStage } from '@holdfast/cli/internal'
import { expect, onTestFinished, type TestContext, test } from 'vitest'
import { startProgram } from './program.ts'

const example = fileURLToPath(new URL('../examples/java', import.meta.url))
const holdfast = fileURLToPath(new URL('../../cli/src/main.ts', import.meta.url))

/** Compiles the example, and returns the folder of its classes. */
function compile(skip: TestContext['skip']): string {
  const version = spawnSync('javac', ['--release', '17', '-version'])
  skip(version.status !== 0, 'no JDK 17 or later is installed (Debian: default-jdk-headless)')
  const classes = mkdtempSync(join(tmpdir(), 'holdfast-java-'))
  onTestFinished(() => rmSync(classes, { recursive: true }))
  const sources = globSync('*.java', { cwd: example })
  const flags = ['--release', '17', '-Xlint:all', '-Werror', '-d', classes]
  const ran = spawnSync('javac', [...flags, ...sources], { cwd: example, encoding: 'utf8' })
  expect(ran.status, ran.stderr).toBe(0)
  return classes
}

test('the client for Java compiles without a warning', { tags: 'slow' }, ({ skip }) => {
  expect(globSync('*.class', { cwd: compile(skip) })).toContain('Puppet.class')
})

test('the client for Java is certified', async ({ skip }) => {
  const kit = startProgram(holdfast, ['certify', 'java', '-cp', compile(skip), 'Puppet'])
  const code = await kit.ended
  expect(code, kit.lines.join('\n')).toBe(0)
})

const STOP = `
import java.time.Duration;
class Stop {
  static Holdfast.Lock take(Holdfast client, String name) throws Exception {
    return client.lock(name, Holdfast.Mode.EX, Duration.ofMinutes(1));
  }
  public static void main(String[] words) throws Exception {
    Holdfast client = Holdfast.connect("a"), rival = Holdfast.connect("b");
    var early = take(client, "early");
    var signal = early.lost().toCompletableFuture();
    early.close();
    System.out.println("signalled " + signal.isDone());
    var lock = take(client, "x");
    new Thread(client::close).start();
    lock.lost().thenRunAsync(() -> {
      try { Thread.sleep(500); } catch (InterruptedException error) { return; }
      System.out.println("rolled back");
      lock.close();
    });
    take(rival, "x");
    System.out.println("passed on");
    rival.close();
  }
}`

test('the client for Java signals before an unlock, and closes after running work', async ({
  skip,
}) => {
  const cwd = compile(skip)
  writeFileSync(join(cwd, 'Stop.java'), STOP)
  const stage = await startStage()
  onTestFinished(() => stage.close())
  const { env } = await stage.startAgent()
  const { stdout } = await promisify(execFile)('java', ['-cp', '.', 'Stop.java'], { cwd, env })
  expect(stdout).toBe('signalled true\nrolled back\npassed on\n')
})
