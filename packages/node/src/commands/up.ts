import { setTimeout } from 'node:timers/promises'
import { EXIT_OK, type Settings } from '@mycelium/component'
import {
  type AddCommand,
  addPlaceOptions,
  type CommandContext,
  type NodeOptions,
  pathsOf,
  serveUntilEnd,
} from '@mycelium/component/cli'
import { Option } from 'commander'
import type { Composition } from '../composition.ts'
import type { ConfigSource } from '../config.ts'
import { upLines } from '../core/up-lines.ts'
import type { Daemon, DaemonInit } from '../daemon.ts'
import { createLineSink } from '../line-sink.ts'
import { createLogger } from '../logger.ts'
import { checkConfig, configOf, ignoredConfig } from '../read-config.ts'
import { version } from '../version.ts'
import type { DevNetwork } from './dev-network.ts'

/** How long `up` waits for the node to be ready before it reports that it is not. */
const READY_MS_MAX = 5_000
const POLL_INTERVAL_MS = 50

interface UpOptions extends NodeOptions {
  readonly dev?: true
  /** The flags that set a configuration key. */
  readonly [flag: string]: unknown
}

/** Adds `mycelium up`, with a flag for each setting that declares one. */
export function upOf({ settings }: Composition): AddCommand {
  return (program, act) => {
    const command = program.command('up').description('Run the node until Ctrl-C or SIGTERM')
    const flags = settings.flatMap(flagsOf)
    for (const [, option] of flags) command.addOption(option)
    command.option(
      '--dev',
      'run a one-node network that is deleted on exit, unless --data-dir is given',
    )
    addPlaceOptions(command).action(
      act(async (options: UpOptions, context) => {
        const given = flags.flatMap(([key, option]) => {
          const attribute = option.attributeName()
          if (command.getOptionValueSource(attribute) !== 'cli') return []
          return { name: `--${option.name()}`, values: { [key]: options[attribute] } }
        })
        return await up(options, given, context)
      }),
    )
  }
}

/** Returns the options for a component's settings. The option of a list is repeatable. */
function flagsOf({ shape, flags = {} }: Settings): (readonly [key: string, Option])[] {
  return Object.entries(flags).flatMap(([key, flag]) => {
    if (flag === undefined) return []
    const option = new Option(...flag)
    if (Array.isArray(shape[key]?.parse(undefined))) {
      option.argParser((text, before: string[]) => [...before, text]).default([])
    }
    return [[key, option] as const]
  })
}

async function up(
  options: UpOptions,
  flags: readonly ConfigSource[],
  context: CommandContext,
): Promise<number> {
  // A dev network must end when its terminal closes.
  serveUntilEnd({ isDetached: options.dev !== true })
  // Imported lazily, so that other commands do not load its dependencies.
  const { openDevNetwork } = options.dev ? await import('./dev-network.ts') : {}
  await using dev = await openDevNetwork?.(options, flags, context)
  const paths = pathsOf({ ...options, ...(dev && { dataDir: dev.dataFolder }) })
  const effective = await configOf(paths, [...(dev ? [dev.source] : []), ...flags])
  await checkConfig(effective)
  await dev?.found(paths)
  const isTemporary = dev !== undefined && options.dataDir === undefined
  await run({ paths, effective, version: version(), isTemporary }, dev, context)
  return EXIT_OK
}

/**
 * Runs the daemon until the signal aborts. The log goes to standard error: as sentences on a
 * terminal, otherwise as JSON.
 */
async function run(
  init: DaemonInit,
  dev: DevNetwork | undefined,
  context: CommandContext,
): Promise<void> {
  const { signal, isLive, progress, hint, typed } = context
  const logger = createLogger({
    level: init.effective.config.logLevel,
    form: process.stderr.isTTY ? 'sentences' : 'json',
    words: init.effective.composition.words,
    write: createLineSink(process.stderr, (count) => {
      logger.log('warn', 'log lines were dropped because the reader is too slow', { count })
    }),
    unixMs: Date.now,
  })
  for (const why of await ignoredConfig(init.paths))
    logger.log('warn', 'configuration ignored', { why })
  const { startDaemon } = await import('../daemon.ts')
  await using daemon = await startDaemon({ logger }, init)
  if (isLive || process.stderr.isTTY) {
    await untilReady(daemon, signal)
    const lines = dev ? await dev.lines() : upLines(daemon.status, typed)
    for (const line of lines) (isLive ? progress : hint)(line)
  }
  await untilAborted(signal)
  if (process.stderr.isTTY) process.stderr.write('\n') // ends the line with the terminal's ^C
  const { reason } = signal as { readonly reason: unknown }
  logger.log('info', 'node stops', { socket: daemon.socket, reason })
}

/** Waits until the node is ready, for at most {@link READY_MS_MAX}. */
async function untilReady(daemon: Daemon, signal: AbortSignal): Promise<void> {
  const endMs = performance.now() + READY_MS_MAX
  while (!signal.aborted && !daemon.status.isReady && performance.now() < endMs) {
    await setTimeout(POLL_INTERVAL_MS)
  }
}

async function untilAborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return
  await new Promise<void>((resolve) => {
    signal.addEventListener('abort', () => {
      resolve()
    })
  })
}
