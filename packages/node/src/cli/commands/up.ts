import { setTimeout } from 'node:timers/promises'
import { EXIT_OK, type Settings } from '@mycelium/component'
import {
  type AddCommand,
  addPlaceOptions,
  type CommandContext,
  hasMember,
  type NodeOptions,
  pathsOf,
  serveUntilEnd,
} from '@mycelium/component/cli'
import { namesOfNodes, withNodeNames } from '@mycelium/component/core'
import type { UpInit } from '@mycelium/setup'
import { addAnswers, addMachineAnswers, addSetupOption } from '@mycelium/setup/component'
import { Option } from 'commander'
import type { Composition } from '../../composition.ts'
import { checkConfig, configOf } from '../../config/read-config.ts'
import type { Daemon } from '../../daemon/daemon.ts'
import { version } from '../../version.ts'

/** How long `up` waits for the node to be ready before it reports that it is not yet. */
const READY_MS_MAX = 5_000
const POLL_INTERVAL_MS = 50

interface UpOptions extends NodeOptions {
  readonly dev?: true
  readonly create?: true
  readonly name?: string
  readonly systemd?: boolean
  readonly openPorts?: boolean
  /** The flags that set a configuration key or answer an offer. */
  readonly [flag: string]: unknown
}

/** Adds `mycelium up`, with a flag for each setting that declares one. */
export function upOf({ settings, components }: Composition): AddCommand {
  return (program, act) => {
    const command = program.command('up').description('Run the node until Ctrl-C or SIGTERM')
    const flags = settings.flatMap(flagsOf)
    for (const [, option] of flags) command.addOption(option)
    command.option(
      '--dev',
      'run a one-node network that is deleted on exit, unless --data-dir is given',
    )
    const offers = components.flatMap(({ offer }) => offer ?? [])
    addSetupOption(command, '--create', 'create a network if this node is in none')
    addSetupOption(command, '--name <name>', 'name of a network that is created')
    for (const { name, description } of offers) addAnswers(command, name, description)
    addMachineAnswers(command)
    addPlaceOptions(command).action(
      act(async (options: UpOptions, context) => {
        const given = flags.filter(
          ([, option]) => command.getOptionValueSource(option.attributeName()) === 'cli',
        )
        const sources = given.map(([key, option]) => {
          return { name: `--${option.name()}`, values: { [key]: options[option.attributeName()] } }
        })
        const args = given.flatMap(([, option]) => argsOf(option, options[option.attributeName()]))
        const answers = offers.map(
          (offer) => [offer, options[offer.name] as boolean | undefined] as const,
        )
        return await up(options, { flags: { sources, args }, offers: answers }, context)
      }),
    )
  }
}

/** Returns the arguments that give an option this value. */
function argsOf({ long = '', required }: Option, value: unknown): string[] {
  return required ? [value].flat().map((one) => `${long}=${String(one)}`) : [long]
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
  given: Required<Pick<UpInit, 'flags' | 'offers'>>,
  context: CommandContext,
): Promise<number> {
  const flags = given.flags.sources
  // A dev network must end when its terminal closes.
  serveUntilEnd({ isDetached: options.dev !== true })
  // Imported lazily, so that other commands do not load its dependencies.
  const { openDevNetwork } = options.dev ? await import('./dev-network.ts') : {}
  await using dev = await openDevNetwork?.(options, flags, context)
  const paths = pathsOf({ ...options, ...(dev && { dataDir: dev.dataFolder }) })
  const effective = await configOf(paths, [...(dev ? [dev.source] : []), ...flags])
  await checkConfig(effective)
  await dev?.found(paths)
  const { systemd, openPorts, name, create = false } = options
  const isAsked = systemd === true || given.offers.some(([, answer]) => answer === true)
  const isMember = await hasMember(paths.dataFolder)
  if (dev === undefined && (isAsked || !isMember)) {
    const { setUp } = await import('@mycelium/setup')
    const exitCode = await setUp({ ...given, paths, systemd, openPorts, name, create }, context)
    if (exitCode !== undefined) return exitCode
  } else if (process.env['SYSTEMD_EXEC_PID'] !== String(process.pid)) {
    const { offerPorts } = await import('@mycelium/setup/firewall')
    await offerPorts(effective.config, openPorts ?? false, context)
  }
  const kind = dev && { isDev: true, isTemporary: options.dataDir === undefined }
  const { signal, isLive, progress, hint, typed } = context
  const init = { paths, effective, version: version(), args: given.flags.args, ...kind }
  const { runNode } = await import('../../daemon/run-node.ts')
  const { upLines } = await import('@mycelium/setup/core')
  const report = async ({ status }: Pick<Daemon, 'status'>): Promise<void> => {
    const lines = dev && status.isReady ? await dev.lines() : upLines(status, typed)
    const names = namesOfNodes(status.members)
    for (const line of lines) (isLive ? progress : hint)(withNodeNames(line, names))
  }
  await runNode(init, context, async (daemon) => {
    if (!isLive && !process.stderr.isTTY) return undefined
    await untilReady(daemon, signal)
    const { status } = daemon
    await report({ status })
    return status.isReady ? undefined : report
  })
  return EXIT_OK
}

/** Waits until the node is ready, for at most {@link READY_MS_MAX}. */
async function untilReady(daemon: Daemon, signal: AbortSignal): Promise<void> {
  const endMs = performance.now() + READY_MS_MAX
  while (!signal.aborted && !daemon.status.isReady && performance.now() < endMs) {
    await setTimeout(POLL_INTERVAL_MS)
  }
}
