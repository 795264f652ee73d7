/** Derives what the commands return from the records and from what the holder reports. */
import type { AbortOptions, Clock } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'
import { formatBridgeAddress } from '../addresses.ts'
import type { BridgeView } from './commands.ts'
import type { Context } from './context.ts'
import { internalNameOf } from './guest-imports.ts'
import type { Report } from './holder.ts'
import type { BridgeRecord, ExportRecord, ImportRecord } from './store.ts'
import type { Supervisor } from './supervisor.ts'
import { formatTarget } from './targets/parse.ts'

export function stateOf(
  clock: Clock,
  { name, link: { peer, inviter } }: BridgeRecord,
  { problem, holderNode }: Pick<Supervisor, 'problem' | 'holderNode'>,
): Pick<BridgeView, 'state' | 'problem' | 'remedy'> {
  const down = (why: string, fix: string) =>
    ({ state: 'down', problem: toDo(why, fix), remedy: fix }) as const
  if (problem === undefined) return { state: 'connected' }
  if (holderNode === undefined)
    return down(problem, 'start or resume a full node. After a recovery, wait for a minute')
  if (peer !== undefined) {
    const fix = `check that the other network runs, still has the bridge, and ${
      inviter ? `reaches port ${inviter.port} here` : 'can be reached'
    }. If it has made a new token, accept that with --replace`
    return down(problem, fix)
  }
  if (clock.unixMs() < (inviter?.invitation.expiresAt ?? 0)) return { state: 'invited' }
  return down('its token has expired unused', `mycelium bridge invite ${name} --replace`)
}

export async function viewOf(
  { clock, networkAddress }: Context,
  bridge: BridgeRecord,
  supervisor: Supervisor,
  options: AbortOptions,
): Promise<BridgeView> {
  const { name, kind, link } = bridge
  const report = await supervisor.report(options).catch(() => undefined)
  const { holderNode } = supervisor
  // The report is newer than the lease record, which a dead holder leaves behind for a moment.
  const cause = report ? 'the other network has not connected' : 'its node does not respond'
  const problem = report?.isConnected ? undefined : (supervisor.problem ?? cause)
  const [port, { address }] = [link.inviter?.port, networkAddress.current()]
  return {
    ...{ name, kind, port, ...stateOf(clock, bridge, { problem, holderNode }) },
    holder: holderNode && { node: holderNode },
    addresses: link.addresses.map(formatBridgeAddress),
    shared: port !== undefined && address ? `${address}:${port}` : undefined,
    streams: report?.streams ?? 0,
    exports: bridge.exports.map((one) => exportViewOf(one, report)),
    imports: bridge.imports.map((one) => importViewOf(name, one)),
    offers: [...(report?.offers ?? [])],
  }
}

export function exportViewOf(
  { name, target, mbit, streams }: ExportRecord,
  report: Report | undefined,
): BridgeView['exports'][number] {
  const health = report?.exports.find((one) => one.name === name)
  return { name, target: formatTarget(target), mbit, streams, ...health }
}

export function importViewOf(
  bridge: string,
  { name, internal, listen }: ImportRecord,
): BridgeView['imports'][number] {
  return {
    name,
    projects: internal?.guests.map((guest) => guest.name) ?? [],
    internal: internal && `${internalNameOf({ bridge, name })}:${internal.address.port}`,
    listen: listen && formatBridgeAddress(listen.address),
    nodes: listen?.nodes.map((node) => ({ node })) ?? [],
  }
}
