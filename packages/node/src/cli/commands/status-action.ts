/** Runs `mycelium status`, and formats the table of members. */
import { setTimeout } from 'node:timers/promises'
import {
  codeOf,
  EXIT_NOT_READY,
  EXIT_OK,
  HEADLINE_HOOK,
  type MemberStatus,
  NODE_COMMANDS,
  type NodeStatus,
  type StatusPart,
} from '@mycelium/component'
import {
  type CommandContext,
  findNode,
  type NodeOptions,
  pathsOf,
  renderDuration,
  renderTable,
} from '@mycelium/component/cli'
import { exitCodeOf, hookOf } from '@mycelium/component/host'
import { nodeTypeLabel } from '@mycelium/membership/component'
import { BUILT_IN, type Composition } from '../../composition.ts'
import { unreachedLines } from '../../core/unreached.ts'
import { runCommand } from '../run-command.ts'

/** How often `--wait` polls. */
const POLL_INTERVAL_MS = 200
/** The minimum time that the daemon gets to respond, even after the deadline. */
const LAST_POLL_MS = 1_000

interface StatusOptions extends NodeOptions {
  readonly wait?: true
  /** The time limit of `--wait`, in seconds. */
  readonly timeout: number
}

export async function showStatus(options: StatusOptions, context: CommandContext): Promise<number> {
  const status = await (options.wait ? untilReady(options, context) : fetchStatus(options, context))
  const parts = context.isForPeople ? await partsOf(status, options) : []
  const head = context.isForPeople ? await fetchHeadlines(options, context) : []
  context.result('mycelium.status/1', status, () => [...head, ...renderStatus(status, parts)])
  return status.isReady ? EXIT_OK : EXIT_NOT_READY
}

async function fetchHeadlines(options: NodeOptions, context: CommandContext): Promise<string[]> {
  const init = { paths: pathsOf(await findNode(options, context)), signal: context.signal }
  const rows = BUILT_IN.components.map(
    async (one) => (await hookOf(one, HEADLINE_HOOK)?.(init)) ?? [],
  )
  return (await Promise.all(rows)).flat().map(renderRow)
}

function renderRow([label, text]: readonly [string, string]): string {
  return `${label.padEnd(8)} ${text}`
}

async function fetchStatus(
  options: NodeOptions,
  context: CommandContext,
  wait: { readonly silenceMs?: number } = {},
): Promise<NodeStatus> {
  const paths = pathsOf(await findNode(options, context)) // a node may have started since
  return await runCommand('status', {}, { paths, signal: context.signal, ...wait })
}

/**
 * Polls until the node is ready, also while no daemon runs yet. At the deadline it returns the last
 * status or throws the last error.
 */
async function untilReady(options: StatusOptions, context: CommandContext): Promise<NodeStatus> {
  const endMs = performance.now() + options.timeout * 1_000
  let isSaid = false
  for (;;) {
    const leftMs = endMs - performance.now()
    const isLast = leftMs <= 0
    const silenceMs = Math.max(leftMs, LAST_POLL_MS)
    try {
      const status = await fetchStatus(options, context, { silenceMs })
      if (status.isReady || isLast) return status
    } catch (error) {
      context.signal.throwIfAborted()
      if (!isSaid && codeOf(error) === 'ERR_NODE_NOT_RUNNING') {
        isSaid = true
        context.note(`no node listens on ${pathsOf(options).socket} yet; waiting`)
      }
      if (performance.now() >= endMs || exitCodeOf(error, BUILT_IN) !== EXIT_NOT_READY) throw error
    }
    await setTimeout(POLL_INTERVAL_MS, undefined, { signal: context.signal })
  }
}

/**
 * Returns the status parts of the components that contributed fields. The configuration is read
 * only if a field belongs to a third-party component.
 */
async function partsOf(status: NodeStatus, options: NodeOptions): Promise<readonly StatusPart[]> {
  const partsIn = ({ components }: Composition): readonly StatusPart[] =>
    components
      .flatMap((component) => component.status ?? [])
      .filter(({ fields }) => Object.keys(fields).some((field) => field in status))
  const ours = partsIn(BUILT_IN)
  const shapes = [NODE_COMMANDS.status.output.shape, ...ours.map(({ fields }) => fields)]
  if (Object.keys(status).every((field) => shapes.some((shape) => field in shape))) return ours
  const { compositionOf } = await import('../../config/read-config.ts')
  return await compositionOf(pathsOf(options)).then(partsIn, () => ours)
}

function renderStatus(status: NodeStatus, parts: readonly StatusPart[]): readonly string[] {
  const { networkName, network, node, name, phase, uptimeMs, rssBytes, listening, members } = status
  const self = name === undefined ? node : `${name} (${node})`
  const mebibytes = Math.round(rssBytes / 2 ** 20)
  const connected = members.filter(
    ({ isSelf, state, isSilent }) => !isSelf && state !== 'away' && !isSilent,
  ).length
  return [
    `network  ${networkName} (${network})`,
    `node     ${self}, ${phase}, up ${renderDuration(uptimeMs)}, ${mebibytes} MiB`,
    `listen   ${listening.join(', ') || 'none'}`,
    `members  ${connected} of ${members.length - 1} others connected`,
    ...unreachedLines(members).map((line) => renderRow(['', line])),
    ...parts.flatMap((part) => part.lines(status)).map(renderRow),
    `status   ${status.message}`,
    ...renderWarnings(status),
    '',
    ...renderMembers(members, { showsIds: false }),
  ]
}

/**
 * Formats the warnings. For the one that the status line already shows, only the fix is printed.
 */
function renderWarnings({
  warnings = [],
  message: said,
  node: self,
}: NodeStatus): readonly string[] {
  const isSaid = ({ message, node }: NonNullable<NodeStatus['warnings']>[number]): boolean =>
    said.endsWith(node === self ? message.replace(`${self}: `, '') : message)
  const cause = warnings.find(isSaid)
  const others = warnings.filter((warning) => warning !== cause)
  return [
    ...(cause ? [`         -> ${cause.fix}`] : []),
    ...others.flatMap(({ message, fix }) => [`warning  ${message}`, `         -> ${fix}`]),
  ]
}

function stateLabel(
  state: MemberStatus['state'],
  { gossip, isSilent, drain }: Pick<MemberStatus, 'gossip' | 'isSilent' | 'drain'>,
): string {
  if (state === 'away' && drain !== undefined) return 'off'
  if (isSilent) return 'silent'
  if (state === 'away') return gossip === 'offline' ? gossip : 'unreachable'
  return gossip === 'alive' ? gossip : state
}

export function renderMembers(
  unsorted: readonly MemberStatus[],
  { showsIds }: { readonly showsIds: boolean },
): readonly string[] {
  const labelOf = ({ node, name }: MemberStatus): string => name ?? node
  const members = unsorted.toSorted((one, other) => (labelOf(one) < labelOf(other) ? -1 : 1))
  const ifIds = (cell: string): string[] => (showsIds ? [cell] : [])
  const hasTrust = members.some(({ trust, isBarred }) => trust !== undefined || isBarred)
  const ifTrust = (cell: string): string[] => (hasTrust ? [cell] : [])
  const hasLabels = members.some(({ labels }) => labels !== undefined)
  const ifLabels = (cell: string): string[] => (hasLabels ? [cell] : [])
  const hasSites = members.some(({ site }) => site !== undefined)
  const ifSites = (cell: string): string[] => (hasSites ? [cell] : [])
  const rows = members.map(({ node, nodeType, isSelf, isAuthority, state, rttMs, ...rest }) => [
    `${rest.name ?? node}${isSelf ? ' *' : ''}`,
    ...ifIds(node),
    nodeTypeLabel(nodeType),
    isAuthority ? 'yes' : '',
    ...ifTrust(`${rest.trust ?? ''} ${rest.isBarred ? 'barred' : ''}`.trim()),
    ...ifSites(rest.site ?? ''),
    ...ifLabels(rest.labels?.join(',') ?? ''),
    stateLabel(state, rest),
    rttMs === undefined ? '' : `${rttMs.toFixed(1)} ms`,
    rest.message + promotionNoteOf(rest) + (rest.drain ? `, ${rest.drain}` : ''),
  ])
  const heads = ['NODE', ...ifIds('ID'), 'TYPE', 'AUTHORITY', ...ifTrust('TRUST')]
  return renderTable(
    [...heads, ...ifSites('SITE'), ...ifLabels('LABELS'), 'STATE', 'RTT', 'MESSAGE'],
    rows,
  )
}

function promotionNoteOf({ promotion }: Pick<MemberStatus, 'promotion'>): string {
  if (promotion === undefined) return ''
  return `, ${promotion.isPromoted ? 'promoted' : 'demoted'} ${promotion.reason}`
}
