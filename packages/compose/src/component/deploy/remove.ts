import { ConflictError } from '@mycelium/component'
import { type Call, SHARED_STATE } from '../call.ts'
import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { findGuest } from '../guest/vm.ts'
import { ProjectNetworks } from '../private-networks/membership.ts'
import { endFollowing } from './following.ts'

/**
 * Removes a project, without needing its engine or key. The record is deleted last, so an
 * interrupted removal can be repeated.
 */
export async function remove(
  context: Context,
  { name, volumes }: Input<'project.remove'>,
  call: Call,
): Promise<Result<'project.remove'>> {
  const { records } = context
  const record = await records.get(name, call)
  if (await findGuest(context, record, call)) {
    if (!volumes && record.stage !== 'new') {
      throw new ConflictError(
        `the volumes, files and passwords of ${name} would be deleted permanently. ` +
          `To keep them: mycelium stop ${name}. To delete them: mycelium rm ${name} --volumes`,
      )
    }
    await records.change(record, () => ({ stage: 'removing' }), call)
    const { vms } = await context.call('house.list', {}, call)
    call.waitFor(`the gateways to close the ports of ${name}`)
    if (vms.some(({ vm }) => vm === name)) await context.call('house.unpublish', { vm: name }, call)
    call.onProgress(`stopping the guest of ${name}`)
    call.waitFor(`the guest of ${name} to shut down`)
    await context.call('vm.stop', { name }, call)
    call.waitFor(`the disks of ${name} to be deleted`)
    await context.call('vm.delete', { name }, call)
    call.waitFor(SHARED_STATE)
  }
  await context.sites.replace(name, () => undefined, call)
  await new ProjectNetworks(context, record).leave(call)
  await endFollowing(context, record, call)
  await records.delete(record, call)
  return { name }
}
