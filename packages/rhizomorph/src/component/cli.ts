import { setTimeout } from 'node:timers/promises'
import { EXIT_OK, nodeNameOrId } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  checkArgument,
  type CommandContext,
  integer,
  type NodeOptions,
  pathsOf,
  renderTable,
} from '@mycelium/component/cli'
import { execute, type CommandResult } from './commands.ts'

/** The interval between the two samples from which a rate is computed. */
const RATE_MS = 1_000
/** How long to wait for the daemon's response, in addition to the measurement time. */
const RESPONSE_MS = 60_000

type Link = CommandResult<'links.list'>['links'][number]
type FailedPath = CommandResult<'links.list'>['failed'][number]
interface Rates extends Link {
  readonly sentPerSecond: number
  readonly receivedPerSecond: number
}
interface BenchOptions extends NodeOptions {
  readonly seconds: number
}

/** Adds `mycelium links` and `mycelium bench net`. */
export const addLinks: AddCommand = (program, act) => {
  const links = program
    .command('links')
    .description('List links to other nodes and their throughput')
    .argument('[peer]', 'node name or ID, as shown by mycelium nodes (default: all nodes)')
  addNodeOptions(links).action(
    act(async (options: NodeOptions, context) => await showLinks(options, context, links.args[0])),
  )
  const bench = program.command('bench').description('Benchmark a running network')
  const net = bench
    .command('net')
    .description('Measure the links to a node, singly and combined, against plain TCP')
    .argument('<peer>', 'node name or ID, as shown by mycelium nodes')
    .option('--seconds <number>', 'duration of each measurement', integer(1, 10), 2)
  addNodeOptions(net).action(
    act(async (options: BenchOptions, context) => {
      return await benchNet(options, context, net.args[0] ?? '')
    }),
  )
}

async function showLinks(
  options: NodeOptions,
  context: CommandContext,
  node: string | undefined,
): Promise<number> {
  const { signal } = context
  const init = { paths: pathsOf(options), signal }
  const input = node === undefined ? {} : { node: checkArgument(node, nodeNameOrId) }
  const before = await execute('links.list', input, init)
  const start = performance.now()
  if (before.links.length > 0) await setTimeout(RATE_MS, undefined, { signal })
  const { links, failed, ...ports } = await execute('links.list', input, init)
  const seconds = (performance.now() - start) / 1_000
  const rates = links.map((link) => {
    const last = before.links.find((other) => isSame(link, other))
    return {
      ...link,
      sentPerSecond: Math.max(0, link.sentBytes - (last?.sentBytes ?? 0)) / seconds,
      receivedPerSecond: Math.max(0, link.receivedBytes - (last?.receivedBytes ?? 0)) / seconds,
    }
  })
  context.result('mycelium.links/1', { ...ports, links: rates, failed }, () => [
    ...(rates.length === 0 ? [] : renderRates(rates)),
    ...failed.map(renderFailed),
    ...(rates.length + failed.length === 0 ? ['no channel is open: links are made on demand'] : []),
  ])
  return EXIT_OK
}

function renderRates(rates: readonly Rates[]): readonly string[] {
  return renderTable(
    ['PEER', 'CHANNEL', 'FOR', 'LINK', 'HEALTH', 'RTT', 'LOSS', 'CARRIES', 'OUT', 'IN', 'SHARE'],
    rates.map((link) => [
      link.node,
      String(link.channel),
      link.purpose,
      link.name,
      link.health,
      link.rttMs === undefined ? '' : `${link.rttMs.toFixed(1)} ms`,
      `${(100 * link.loss).toFixed(1)} %`,
      link.bytesPerSecond === undefined ? '' : renderRate(link.bytesPerSecond),
      renderRate(link.sentPerSecond),
      renderRate(link.receivedPerSecond),
      `${Math.round(100 * link.share)} %`,
    ]),
  )
}

/** Formats a path that keeps failing. */
export function renderFailed({ node, purpose, name, failures, why }: FailedPath): string {
  const times = failures === 1 ? 'once' : `${failures} times in a row`
  const way = `${name} to ${node} for ${purpose}`
  return `no link over ${way}: failed ${times}, the last time with: ${why}`
}

function isSame(one: Link, other: Link): boolean {
  return one.channel === other.channel && one.link === other.link
}

async function benchNet(
  { seconds, ...options }: BenchOptions,
  context: CommandContext,
  node: string,
): Promise<number> {
  const silenceMs = RESPONSE_MS + 20 * seconds * 1_000
  const init = { paths: pathsOf(options), signal: context.signal, silenceMs }
  const { rows } = await execute(
    'bench.net',
    { node: checkArgument(node, nodeNameOrId), seconds },
    init,
  )
  const plain = rows.find(({ kind }) => kind === 'tcp')?.bytesPerSecond
  context.result('mycelium.bench.net/1', { rows }, () =>
    renderTable(
      ['OVER', 'NAME', 'RATE', 'BESIDE TCP', 'RTT'],
      rows.map(({ kind, name, bytesPerSecond, rttMs }) => [
        kind === 'tcp' ? 'plain TCP' : kind === 'all' ? 'all links' : 'one link',
        name,
        renderRate(bytesPerSecond),
        plain === undefined ? '' : (bytesPerSecond / plain).toFixed(2),
        rttMs === undefined ? '' : `${rttMs.toFixed(2)} ms`,
      ]),
    ),
  )
  return EXIT_OK
}

function renderRate(bytesPerSecond: number): string {
  return `${((8 * bytesPerSecond) / 1e6).toFixed(1)} Mbit/s`
}
