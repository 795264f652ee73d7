/** Implements `mycelium up`. */
import { setTimeout } from 'node:timers/promises'
import { EXIT_OK } from '@mycelium/component'
import {
  type CommandContext,
  hasMember,
  type NodeOptions,
  pathsOf,
  serveUntilEnd,
} from '@mycelium/component/cli'
import { namesOfNodes, withNodeNames } from '@mycelium/component/core'
import type { UpInit } from '@mycelium/setup'
import { checkConfig, configOf } from '../../config/read-config.ts'
import type { Daemon } from '../../daemon/daemon.ts'
import { version } from '../../version.ts'
import { upStandalone } from '../standalone.ts'

/** How long `up` waits for the node to be ready before it reports that it is not yet. */
const READY_MS_MAX = 5_000
const POLL_INTERVAL_MS = 50

export interface UpOptions extends NodeOptions {
  readonly dev?: true
  readonly create?: true
  readonly name?: string
  readonly systemd?: boolean
  readonly openPorts?: boolean
  readonly yes?: boolean
  /** The flags that set a configuration key or answer an offer. */
  readonly [flag: string]: unknown
}

export async function up(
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
  const { systemd, openPorts, yes, name, create = false } = options
  const isAsked = systemd === true || given.offers.some(([, answer]) => answer === true)
  const isMember = await hasMember(paths.dataFolder)
  const alone = { paths, effective, args: given.flags.args, isService: systemd === true }
  if (!isMember && (await upStandalone({ ...alone, openPorts, yes }, context))) return EXIT_OK
  if (dev === undefined && (isAsked || !isMember)) {
    const { setUp } = await import('@mycelium/setup')
    const answers = { systemd, openPorts, yes, name, create }
    const exitCode = await setUp({ ...given, ...answers, paths }, context)
    if (exitCode !== undefined) return exitCode
  } else if (process.env['SYSTEMD_EXEC_PID'] !== String(process.pid)) {
    const { offerPorts, portsOfNode } = await import('@mycelium/setup/firewall')
    await offerPorts(portsOfNode(effective.config), openPorts ?? false, context)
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
