/** Converts between the targets that users type and those in records. */
import { type InputOf, UsageError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { renderSize } from '@mycelium/storage/component'
import { BACKUPS } from '../backups/commands.ts'
import { resolveStore } from '../backups/target.ts'
import type { Commands } from '../commands.ts'
import { COMMANDS } from '../constants.ts'
import type { Context } from '../context.ts'
import { findGuest } from '../guests.ts'
import type { ExportRecord, ExportTarget } from '../store.ts'

/**
 * Returns a target with its default name. No target leads to an import, so nothing passes on to a
 * third network. Rejects with `ERR_NODE_USAGE`.
 */
export async function resolveTarget(
  context: Context,
  input: InputOf<Commands['bridge.export']>,
  options: AbortOptions,
): Promise<Pick<ExportRecord, 'name' | 'target'>> {
  const { target: text, grants } = input
  if (text !== BACKUPS && (input.sizeMebibytes ?? input.node ?? input.folder) !== undefined)
    throw new UsageError(`--size, --node and --dir are only for the target ${BACKUPS}`)
  if (text === COMMANDS) {
    if (!grants) throw new UsageError('give the role of the other side, as --grant shop=operate')
    // An admin of the network could invite a person, whose login would outlast the bridge.
    if (grants.includes('network=admin'))
      throw new UsageError('the other side of a bridge cannot be admin of the network')
    await context.access.checkScopes(grants, options)
    return { name: COMMANDS, target: { type: 'commands', grants } }
  }
  if (grants) throw new UsageError(`--grant is only for the target ${COMMANDS}`)
  if (text === BACKUPS)
    return { name: BACKUPS, target: await resolveStore(context, input, options) }
  const [, name, digits] = /^([^:]+):([1-9]\d{0,4})$/.exec(text) ?? []
  const port = Number(digits)
  if (name !== undefined && port <= 65_535) {
    const guest = await findGuest(context, { name, port }, options)
    return { name, target: { type: 'vm', guest, port } }
  }
  const [, service] = /^service:([a-z0-9][a-z0-9.-]{0,62})$/.exec(text) ?? []
  if (service === undefined)
    throw new UsageError(
      `a target must be PROJECT:PORT, VM:PORT, service:NAME, ${BACKUPS} or ${COMMANDS}`,
    )
  if (service.startsWith('mycelium-') || context.directory.offersOf(service).length === 0)
    throw new UsageError(`no node has ${service} in its setting services`)
  return { name: service, target: { type: 'service', service } }
}

export function formatTarget(target: ExportTarget): string {
  switch (target.type) {
    case 'vm':
      return `${target.guest.name}:${target.port}`
    case 'service':
      return `service:${target.service}`
    case 'backups':
      return `${BACKUPS} (up to ${renderSize(target.sizeBytes)})`
    case 'commands':
      return `${COMMANDS} (${target.grants.join(', ')})`
  }
}
