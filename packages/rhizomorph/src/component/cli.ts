import { setTimeout } from 'node:timers/promises'
import { nodeNameOrId } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  checkArgument,
  commandAction,
  type CommandAction,
  integer,
  plainCommands,
  renderTable,
} from '@mycelium/component/cli'
import { type CommandResult, execute, LINKS_COMMANDS } from './commands.ts'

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

/** Adds `mycelium links` and `mycelium bench net`. */
export const addLinks: AddCommand = (program, act) => {
  const links = program
    .command('links')
    .description('List links to other nodes and their throughput')
    .argument('[peer]', 'node name or ID, as shown by mycelium nodes (default: all nodes)')
  addNodeOptions(links).action(commandAction(act, showLinks))
  const bench = program.command('bench').description('Benchmark a running network')
  const add = plainCommands(bench, act, LINKS_COMMANDS)
  add('bench.net', {
    description: 'Measure the links to a node, singly and combined, against plain TCP',
    arguments: { node: ['<peer>', 'node name or ID, as shown by mycelium nodes', nodeNameOrId] },
    options: [['--seconds <number>', 'duration of each measurement', integer(1, 10), 2]],
    silenceMs: ({ seconds = 0 }) => RESPONSE_MS + 20 * seconds * 1_000,
    table: { head: ['OVER', 'NAME', 'RATE', 'BESIDE TCP', 'RTT'], rows: benchRows },
  })
}

const showLinks: CommandAction = async (_, context, [node]) => {
  const input = node === undefined ? {} : { node: checkArgument(node, nodeNameOrId) }
  const before = await execute('links.list', input, context)
  const start = performance.now()
  if (before.links.length > 0) await setTimeout(RATE_MS, undefined, { signal: context.signal })
  const { links, failed, ...ports } = await execute('links.list', input, context)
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

function benchRows({ rows }: CommandResult<'bench.net'>): string[][] {
  const plain = rows.find(({ kind }) => kind === 'tcp')?.bytesPerSecond
  return rows.map(({ kind, name, bytesPerSecond, rttMs }) => [
    kind === 'tcp' ? 'plain TCP' : kind === 'all' ? 'all links' : 'one link',
    name,
    renderRate(bytesPerSecond),
    plain === undefined ? '' : (bytesPerSecond / plain).toFixed(2),
    rttMs === undefined ? '' : `${rttMs.toFixed(2)} ms`,
  ])
}

function renderRate(bytesPerSecond: number): string {
  return `${((8 * bytesPerSecond) / 1e6).toFixed(1)} Mbit/s`
}
