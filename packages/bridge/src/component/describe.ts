/** Describes bridges for a terminal. */
import { type PlainLines, renderTable } from '@mycelium/component/cli'
import { BACKUPS } from './backups/commands.ts'
import type { BridgeView, Commands } from './commands.ts'
import { COMMANDS } from './constants.ts'

type ExportView = BridgeView['exports'][number]
type ImportView = BridgeView['imports'][number]

const nameOf = ({ node, name }: ImportView['nodes'][number]): string => name ?? node

export const listLines: PlainLines<Commands['bridge.list']> = ({ bridges }, typed) => {
  const none = 'There is no bridge. To create one: mycelium bridge invite NAME --at HOST:PORT'
  const lines = bridges.flatMap((view) => ['', ...bridgeLines(view)]).slice(1)
  return (lines.length > 0 ? lines : [none]).map((line) => typed(line))
}

export const importLines: PlainLines<Commands['bridge.import']> = (view, _, { bridge, name }) => [
  `${name} of ${bridge} is open ${usersOf(bridge, view)}.`,
]

export function bridgeLines(view: BridgeView): string[] {
  const { name, kind, state, problem, holder, streams } = view
  const facts = [kind, ...(holder ? [`run by ${nameOf(holder)}`] : []), `connections: ${streams}`]
  const exports = view.exports.map((one) => [one.name, one.target, limitsOf(one), healthOf(one)])
  const tables = [
    [['EXPORT', 'TARGET', 'LIMITS', 'HEALTH'], exports],
    [['OFFER', 'PORT', 'HEALTH', 'IMPORTED'], offerRows(view)],
  ] as const
  return [
    `${name}: ${state} (${facts.join(', ')})`,
    ...[
      ...(problem ? [problem] : []),
      listeningLine(view),
      ...tables.flatMap(([head, rows]) => (rows.length > 0 ? renderTable(head, rows) : [])),
    ].map((line) => `  ${line}`),
  ]
}

/** Says who dials whom. */
export function listeningLine({ addresses, port, shared }: BridgeView): string {
  const dialed = addresses.join(', ')
  if (port === undefined) return `This network dials ${dialed}.`
  const more = shared ? `, or to ${shared}, which moves between them` : ''
  const target = `TCP port ${port} of a full node${more}`
  return `The other network dials ${dialed}. That must lead to ${target}.`
}

export function healthOf({ isHealthy, problem }: ExportView): string {
  if (isHealthy) return 'healthy'
  return problem ? `failing (${problem})` : 'not checked yet'
}

/** Says who may use an import, in words that follow "is open". */
function usersOf(bridge: string, view: ImportView, type?: string): string {
  const { name, projects, internal, listen, nodes } = view
  if (name === COMMANDS) return `at --context bridge:${bridge}`
  const users = [
    ...(internal ? [`to ${projects.join(', ')} at ${internal}`] : []),
    ...(listen ? [`at ${listen} on ${nodes.map(nameOf).join(', ')}`] : []),
  ]
  if (type === BACKUPS) users.push(`to backups at bridge:${bridge}/${name}`)
  return users.join(', and ') || 'to no project and at no address'
}

function limitsOf({ mbit, streams }: ExportView): string {
  const limits = [mbit && `${mbit} Mbit/s`, streams && `${streams} streams`]
  return limits.filter(Boolean).join(', ') || '-'
}

function offerRows({ name: bridge, state, offers, imports }: BridgeView): string[][] {
  const names = new Set([...offers, ...imports].map(({ name }) => name))
  return [...names].map((name) => {
    const offer = offers.find((one) => one.name === name)
    const imported = imports.find((one) => one.name === name)
    const reported = offer ? (offer.isHealthy ? 'healthy' : 'failing') : 'withdrawn'
    const health = state === 'connected' ? reported : 'unknown'
    return [
      name,
      `${offer?.port ?? '-'}`,
      offer?.isConnectable === false ? `${health}, read-only` : health,
      imported ? usersOf(bridge, imported, offer?.type) : 'no',
    ]
  })
}
