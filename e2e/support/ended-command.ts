/**
 * Runs a command of this checkout as a user would, ends it in one of several ways, and reports what
 * it left behind. Terminals are real ones, created by `script` (from Debian's essential bsdutils).
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import {
  familyOf,
  foreignNamespaces,
  killAll,
  namespacesLeft,
  type Process,
  survivors,
  until,
  watchSharedMemory,
  withEnvironment,
} from '../../packages/node/test/process-family.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))

/**
 * The timeout for a command that notices its end only when it next prints, which may take minutes.
 */
const NEXT_LINE_TIMEOUT_MS = 120_000

const CTRL_C = '\x03'

interface Running {
  /** The npm process, or the terminal that it runs in. */
  readonly child: ChildProcess
  readonly pid: number
}

interface Way {
  readonly isInTerminal: boolean
  readonly end: (running: Running) => unknown
  /** The timeout for all processes to exit. It defaults to that of {@link survivors}. */
  readonly timeoutMs?: number
}

/** The ways to end a command, by name. */
const ALL_WAYS: Readonly<Record<string, Way>> = {
  'Ctrl-C': { isInTerminal: true, end: ({ child }) => child.stdin?.write(CTRL_C) },
  'Ctrl-C, impatiently': {
    isInTerminal: true,
    end: ({ child }) => child.stdin?.write(CTRL_C + CTRL_C),
  },
  'SIGINT to all': { isInTerminal: false, end: ({ pid }) => process.kill(-pid, 'SIGINT') },
  'SIGTERM to npm': { isInTerminal: false, end: ({ child }) => child.kill('SIGTERM') },
  'SIGKILL to npm': { isInTerminal: false, end: ({ child }) => child.kill('SIGKILL') },
  'a closed terminal': { isInTerminal: true, end: ({ child }) => child.kill('SIGKILL') },
  'a closed pipe': {
    isInTerminal: false,
    end: ({ child }) => child.stdout?.destroy(),
    timeoutMs: NEXT_LINE_TIMEOUT_MS,
  },
}

const SHORT_WAYS = ['Ctrl-C', 'SIGKILL to npm', 'a closed terminal']

/** The ways that this form of the tests uses, by name. */
export const ways: Readonly<Record<string, Way>> = Object.fromEntries(
  Object.entries(ALL_WAYS).filter(([name]) => IS_LONG_FORM || SHORT_WAYS.includes(name)),
)

/** The ways that are tested on the demo, which has its own containers and is slower to start. */
const WAYS_OF_DEMO = ['Ctrl-C', 'SIGKILL to npm']

/**
 * Returns the ways to test on a command. The two commands share their shutdown code, so each way is
 * tested on only one. The short form skips the demo, and tests its ways on the drill instead.
 */
export function waysOf(command: 'demo' | 'drill'): [string, Way][] {
  const isLikeDemo = command === 'demo' || !IS_LONG_FORM
  return Object.entries(ways).filter(([name]) => WAYS_OF_DEMO.includes(name) === isLikeDemo)
}

/** What a command left behind, one line each. */
export interface Leftovers {
  readonly processes: readonly string[]
  readonly sharedMemory: readonly string[]
  readonly namespaces: readonly string[]
  /** The files left in its temporary directory. */
  readonly files: readonly string[]
}

export const NOTHING_LEFT: Leftovers = {
  processes: [],
  sharedMemory: [],
  namespaces: [],
  files: [],
}

/** The processes and output of a running command. */
export interface Seen {
  readonly family: readonly Process[]
  /** Standard output and standard error, in arrival order. */
  readonly output: string
}

/**
 * Starts `npm ARGS`, waits until `isUnderWay`, ends it in this way, and returns what is left.
 *
 * @throws if it exited by itself or was not under way in time; the error includes its output
 */
export async function endCommand(
  way: Way,
  args: readonly string[],
  isUnderWay: (seen: Seen) => boolean,
): Promise<Leftovers> {
  const folder = mkdtempSync(join(tmpdir(), 'ended-'))
  chmodSync(folder, 0o711) // under root, QEMU runs as another user
  const sharedMemoryLeft = watchSharedMemory()
  const running = start(way, args, folder)
  const exited = once(running.child, 'exit')
  let output = ''
  for (const stream of [running.child.stdout, running.child.stderr]) {
    stream?.setEncoding('utf8').on('data', (text: string) => (output += text))
  }
  let family: readonly Process[] = []
  try {
    await until(() => {
      if (running.child.exitCode !== null) throw new Error('it ended by itself')
      family = familyOf(running.pid)
      return isUnderWay({ family, output }) ? family : undefined
    })
    using namespaces = foreignNamespaces(family)
    way.end(running)
    await survivors(family, way.timeoutMs)
    // Include processes that started at the last moment and have lost their parent.
    const known = new Set(family.map(({ pid }) => pid))
    const strays = withEnvironment(`TMPDIR=${folder}`).filter(({ pid }) => !known.has(pid))
    family = [...family, ...strays]
    const processes = await survivors(family)
    if (processes.length === 0) await exited
    return {
      processes,
      sharedMemory: await sharedMemoryLeft(),
      namespaces: namespacesLeft(namespaces),
      files: readdirSync(folder).filter((name) => name.startsWith('mycelium')),
    }
  } catch (cause) {
    throw new Error(`npm ${args.join(' ')} said:\n${output}`, { cause })
  } finally {
    killAll(family) // a failed test must not disturb the next one
    rmSync(folder, { recursive: true, force: true })
  }
}

function start({ isInTerminal }: Way, args: readonly string[], folder: string): Running {
  // Without a terminal of its own, `script` would create an unrealistic one with 0 columns.
  const line = `stty cols 100 rows 30; exec npm ${args.join(' ')}`
  const [program, programArgs] = isInTerminal
    ? ['script', ['--quiet', '--flush', '--return', '--command', line, '/dev/null']]
    : ['npm', args]
  const child = spawn(program, programArgs, {
    cwd: root,
    detached: true, // its own process group, as in a terminal
    // For a terminal, standard input is the keyboard.
    stdio: [isInTerminal ? 'pipe' : 'ignore', 'pipe', 'pipe'],
    // Disable coverage, which is measured on the sources. Each process would write 9 MB.
    env: { ...process.env, TMPDIR: folder, NODE_V8_COVERAGE: undefined },
  })
  child.on('error', () => {}) // the missing pid reports this below
  child.stdin?.on('error', () => {}) // the terminal is gone
  const { pid } = child
  if (pid === undefined) throw new Error(`${program} did not start; script is in Debian's bsdutils`)
  return { child, pid }
}
