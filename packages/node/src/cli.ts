import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import {
  codeOf,
  type EndCause,
  EndedError,
  EXIT_FAILED,
  EXIT_OK,
  EXIT_SIGNAL_BASE,
  firstOf,
  NotReadyError,
  onLearnedNames,
  onStaleAnswer,
  systemPaths,
} from '@mycelium/component'
import {
  type Act,
  type Action,
  type CommandContext,
  createOutput,
  findNode,
  inOneLine,
  isServedToItsEnd,
  type NodeOptions,
  type Output,
  type OutputFormat,
  type OutputInit,
  pathsOf,
  printsVerbatim,
  seeksNode,
  type Streams,
  untilEnd,
} from '@mycelium/component/cli'
import { FORMER, withNodeNames } from '@mycelium/component/core'
import { exitCodeOf, explainWith } from '@mycelium/component/host'
import type { Command } from 'commander'
import {
  createProgram,
  isBuiltInCommand,
  thirdPartyConfigOptions,
  parse,
  unknownCommandIn,
} from './cli/program.ts'
import { offline } from './cli/run-command.ts'
import { WaitingNote } from './cli/waiting-note.ts'
import { BUILT_IN, type Composition } from './composition.ts'
import { typedForm } from './core/typed-form.ts'
import { oneLine } from './failures.ts'
import { ownLaunch } from './launch.ts'
import { withoutTokens } from './redact.ts'
import { version } from './version.ts'

export { launch } from './cli/launcher.ts'

/** Serves engine.ts, which cannot load a part of the program. Without the addon it does nothing. */
export const trimMalloc = (): Promise<void> =>
  import('./trim-malloc.ts').then((part) => part.trimMalloc()).catch(() => {})

/** The exit codes that a shell reports for these signals. Closed output counts as SIGPIPE. */
const EXIT_CODES_ENDED: Readonly<Record<EndCause, number>> = {
  SIGHUP: EXIT_SIGNAL_BASE + 1,
  SIGINT: EXIT_SIGNAL_BASE + 2,
  SIGTERM: EXIT_SIGNAL_BASE + 15,
  'output closed': EXIT_SIGNAL_BASE + 13,
  'output failed': EXIT_FAILED,
  'parent gone': EXIT_FAILED,
}

const STALE_NOTE = 'warning: this node reaches no majority, and answers from its last known state'

interface GlobalOptions {
  readonly output: OutputFormat
  readonly verbose?: boolean
}

/**
 * Runs one command line. An error is printed as one line on standard error.
 *
 * @param args - the arguments, without the program's name
 * @param caller - how the program was invoked, for use in suggested commands
 * @returns the exit code (see constants.ts)
 */
export async function run(
  args: readonly string[],
  streams: Streams,
  caller = 'mycelium',
): Promise<number> {
  let exitCode = EXIT_OK
  let chosen: NodeOptions = {}
  /** The names that the node has sent. Output for programs asks for none, and so keeps its ids. */
  const names = new Map<string, string>()
  const stderr = { write: (text: string) => streams.stderr.write(withNodeNames(text, names)) }
  const named = { stdout: streams.stdout, stderr }
  const typed = (text: string, dataDir = chosen.dataDir): string =>
    typedForm(text, program, { caller, dataDir, context: chosen.loginContext })
  const outputOf = (to: Streams, init: Pick<OutputInit, 'names' | 'keepsLayout'>) =>
    createOutput(to, { format: formatOf(program), terminals: terminals(), typed, ...init })
  const act: Act =
    <Options>(action: Action<Options>) =>
    async (...given: readonly unknown[]) => {
      // Commander gives arguments, then options, then the command.
      const [options, command] = given.slice(-2) as [Options, Command]
      let found = options as NodeOptions
      const socket = (): string => pathsOf(found).socket
      using waiting = new WaitingNote({ socket, note: (line) => context.note(line) })
      const watched = endingAtOutput(named, waiting)
      // It is not known what a third-party command prints, so that counts as data too.
      const isData = printsVerbatim(command) || composition !== BUILT_IN
      const output = await outputOf(watched, {
        names: isData ? new Map() : names,
        keepsLayout: composition !== BUILT_IN && !isBuiltIn,
      })
      const context: CommandContext = { ...output, ...servicesOf() }
      using _learning = context.isForPeople ? learnNames(socket, names) : undefined
      // Third-party components were loaded, but their commands could not be added.
      if (unloaded instanceof Error && composition !== BUILT_IN) throw unloaded
      using _stale = onStaleAnswer(() => context.note(STALE_NOTE))
      chosen = found
      if (seeksNode(command)) found = await findNode(found, context)
      exitCode = await explaining(() => action(found as Options, context), composition, found)
    }
  let composition = BUILT_IN
  let program = createProgram(streams, act)
  const isBuiltIn = isBuiltInCommand(program, args)
  let unloaded: unknown
  try {
    const foreign = thirdPartyConfigOptions(program, args)
    if (foreign !== undefined) {
      const { compositionOf } = await import('./config/read-config.ts')
      composition = await compositionOf(pathsOf(foreign))
    }
    if (composition !== BUILT_IN) program = createProgram(streams, act, composition)
    const unknown = unknownCommandIn(program, args)
    if (unknown !== undefined) {
      const { withNetworkComponent } = await import('./cli/commands/network-component.ts')
      composition = await withNetworkComponent(composition, unknown)
      if (composition !== BUILT_IN) program = createProgram(streams, act, composition)
    }
  } catch (error) {
    unloaded = error // --help and --version must still work
  }
  try {
    await parse(program, args, unloaded)
    // An error from the last write is reported asynchronously.
    await setImmediate()
    const ended = untilEnd()
    if (ended.aborted && !isServedToItsEnd()) throw ended.reason
    return exitCode
  } catch (error) {
    const { aborted, reason } = untilEnd() as { aborted: boolean; reason: unknown }
    // Node's own timers reject with a generic AbortError, whatever the abort reason was.
    const isEnd = aborted && error instanceof Error && error.name === 'AbortError'
    const { verbose = false } = program.opts<GlobalOptions>()
    const output = await outputOf(named, { names })
    return report(isEnd ? reason : firstOf(error), output, verbose, composition)
  }
}

/** Adds the names that the command's node sends to `names`, until the result is disposed of. */
function learnNames(socket: () => string, names: Map<string, string>): Disposable {
  return onLearnedNames((learned) => {
    if (learned.socket !== socket()) return
    // A node that this command removes keeps its name in the result.
    for (const [node, name] of learned.names)
      if (!names.has(node) || !name.startsWith(FORMER)) names.set(node, name)
  })
}

function endingAtOutput({ stdout, stderr }: Streams, waiting: Disposable): Streams {
  const wrap = (stream: Streams['stdout']): Streams['stdout'] => ({
    write: (text) => {
      waiting[Symbol.dispose]()
      return stream.write(text)
    },
  })
  return { stdout: wrap(stdout), stderr: wrap(stderr) }
}

function formatOf(program: Command): OutputFormat {
  return program.opts<GlobalOptions>().output
}

function terminals(): OutputInit['terminals'] {
  // `isTTY` is undefined for a pipe, although its type is boolean.
  return { stdout: Boolean(process.stdout.isTTY), stderr: Boolean(process.stderr.isTTY) }
}

/** Returns the members of a command's context that do not print. */
function servicesOf(): Omit<CommandContext, keyof Output> {
  return {
    signal: untilEnd(),
    offline,
    localNode: async () => (await import('./cli/local-node.ts')).LOCAL_NODE,
    program: () => {
      const { node, script } = ownLaunch().installed
      return { version: version(), installed: [node, ...process.execArgv, script] }
    },
  }
}

/** Runs an action. If that finds no node, the error says what this machine is instead. */
async function explaining(
  action: () => Promise<number>,
  composition: Composition,
  options: NodeOptions,
): Promise<number> {
  try {
    return await action()
  } catch (error) {
    if (codeOf(error) !== 'ERR_NODE_NOT_RUNNING') throw error
    if (needsSudo(options)) {
      const fix = 'repeat the command with sudo'
      throw new NotReadyError("this machine's node belongs to root", { cause: error, fix })
    }
    const { explainMissingNode } = await import('./cli/standalone.ts')
    throw await explainMissingNode(error, composition, pathsOf(options))
  }
}

/** Returns true if a user has named no node, and the machine has had one as a system service. */
function needsSudo({ dataDir, loginContext }: NodeOptions): boolean {
  const named = dataDir ?? loginContext ?? process.env['MYCELIUM_DATA_DIR']
  return !named && process.geteuid?.() !== 0 && existsSync(dirname(systemPaths().socket))
}

/**
 * Prints an error as one line, and also as an object with `-o json` or `-o yaml`. Returns the exit
 * code.
 */
function report(
  error: unknown,
  output: Output,
  verbose: boolean,
  composition: Composition,
): number {
  const message = oneLine(error, composition)
  const [first, ...others] = linesOf(error, verbose ? trace(error) : [message])
  if (first) for (const line of [`mycelium: ${first}`, ...others]) output.note(line)
  const { remedy } = explainWith(error, composition)
  const advice = remedy !== undefined && { remedy: output.typed(oneLine(remedy)) }
  const failure = { code: codeOf(error), message: output.typed(message), ...advice }
  output.result('mycelium.error/1', { ok: false, error: failure }, () => [])
  if (error instanceof EndedError) return EXIT_CODES_ENDED[error.endedBy]
  return exitCodeOf(error, composition)
}

/** Returns the error's lines. There are none if the user ended the program, since they know why. */
function linesOf(error: unknown, lines: readonly string[]): readonly string[] {
  if (!(error instanceof EndedError)) return lines
  return error.endedBy === 'output failed' ? ['cannot write the result'] : []
}

/** Returns the stack traces of an error and its causes, for `--verbose`. */
function trace(error: unknown, prefix = ''): readonly string[] {
  if (!(error instanceof Error)) return [prefix + withoutTokens(String(error))]
  const { message, stack = message, cause } = error
  // A line break in the message must not pass for one of the trace.
  const lines = (prefix + withoutTokens(stack.replace(message, inOneLine))).split('\n')
  return cause === undefined ? lines : [...lines, ...trace(cause, 'caused by: ')]
}
