/** The one place at which the record of a target becomes something to connect to. */
import { NotReadyError } from '@mycelium/component'
import { storeTarget } from '../backups/target.ts'
import type { Context } from '../context.ts'
import { isGuest } from '../guests.ts'
import type { BridgeRecord, ExportTarget, GuestRecord } from '../store.ts'
import { commandsTarget } from './commands.ts'
import { serviceTarget } from './service.ts'
import { type Target, tcpTarget } from './target.ts'

export function openTarget(
  context: Context,
  bridge: BridgeRecord,
  name: string,
  target: ExportTarget,
): Target {
  switch (target.type) {
    case 'vm':
      return guestTarget(context, target.guest, target.port)
    case 'service':
      return serviceTarget(context, target.service)
    case 'backups':
      return storeTarget(context, { bridge: bridge.name, name }, target)
    case 'commands':
      return commandsTarget(context, bridge.name, target.grants)
  }
}

function guestTarget(context: Context, guest: GuestRecord, port: number): Target {
  const { clock, vms, connectVmPort } = context
  const target = tcpTarget(clock, async (signal) => {
    const all = vms.areKnown ? vms.definitions.all : []
    if (!all.some((vm) => isGuest(guest, vm)))
      throw new NotReadyError(`there is no project or VM ${guest.name} in its namespace`)
    return await connectVmPort(guest.name, port, { signal })
  })
  return { ...target, port }
}
