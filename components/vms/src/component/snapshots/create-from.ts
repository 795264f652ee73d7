/** Creates a VM whose disk is filled from a snapshot or a backup. */
import { codeOf, NotReadyError } from '@mycelium/component'
import { createRemoteDisk, diskRequest } from '@mycelium/storage/component'
import { type VmDefinition, withVersion } from '../definition.ts'
import { defineVm } from '../handlers/create.ts'
import { startAgain, vmDelete, vmStop } from '../handlers/lifecycle.ts'
import { type VmLockDeps, withVmLock } from '../leases/vm-lock.ts'
import { askStopped } from './host-snapshots.ts'
import { connectCopy, type CopyRpcDeps } from './peer-rpc.ts'
import type { DiskContent } from '../vms-of-node.ts'
import type { VmTemplate } from '../template.ts'

const MEBIBYTE = 2 ** 20

type Deps = CopyRpcDeps & VmLockDeps

/**
 * Creates the VM, and boots it unless its template is of a stopped one. A failed attempt leaves no
 * VM, and what a killed one has left is replaced, unless the content can be resumed.
 */
export async function createVmFrom(
  deps: Deps,
  template: VmTemplate,
  content: DiskContent | undefined,
  given: AbortSignal,
): Promise<void> {
  const { vms, stopped } = deps
  const { name } = template.settings
  await withVmLock(deps, name, { wait: true, signal: given }, async (held) => {
    const signal = AbortSignal.any([held, given])
    const found = await vms.definitions.find(name, { signal })
    const isResumed =
      found?.isFilling === true &&
      found.fillId !== undefined &&
      found.fillId === content?.resumption?.id
    if (found?.isFilling && !isResumed) await eraseVm(deps, name, signal)
    const vm = isResumed ? found : await define(deps, template, content, signal)
    if (content === undefined) {
      if (template.isStopped) await vmStop(vms, { name }, { signal })
      return
    }
    try {
      await (vm.volume
        ? vms.volumes.fill(vm, content.fill, { signal })
        : fillCopy(deps, vm, { ...content, isResumed }, signal))
    } catch (error) {
      if (content.resumption?.isExpectedAfter(error)) throw error
      // If this fails too, the VM stays listed and its status says what to do.
      await eraseVm(deps, name, stopped).catch(() => {})
      throw error
    }
    const startsAgain = !template.isStopped || undefined
    const filled = (now: VmDefinition): VmDefinition =>
      withVersion({ ...now, isFilling: undefined, fillId: undefined, isNew: false, startsAgain })
    await vms.definitions.change(name, filled, { signal: held })
    await startAgain(vms, name, { signal: held })
  })
}

/** Deletes a VM that may be running, and frees its disk at once instead of a day later. */
export async function eraseVm(deps: CopyRpcDeps, name: string, signal: AbortSignal): Promise<void> {
  const { vms } = deps
  await vmStop(vms, { name, force: true }, { signal })
  const emptied = (now: VmDefinition): VmDefinition =>
    withVersion({ ...now, isFilling: true, fillId: undefined })
  const vm = await vms.definitions.change(name, emptied, { signal })
  // A host that fails to do so now sweeps the disk later.
  if (vm.disk) await askStopped(deps, { vm, nodes: vm.hosts }, { type: 'erase' }, signal)
  await vmDelete(vms, { name }, { signal })
}

async function define(
  { vms }: Deps,
  { settings, imageDigest: digest, isIsolated, extras = {} }: VmTemplate,
  content: DiskContent | undefined,
  signal: AbortSignal,
): Promise<VmDefinition> {
  const ref = { name: settings.image, digest }
  const { kernelArguments } = await vms.ensureImage(ref)
  const found = { ref, kernelArguments, memoryMebibytesMin: 0 }
  const isSized = settings.systemDisk === true || (settings.survive ?? 'memory') !== 'memory'
  const input = {
    ...settings,
    apartFrom: settings.apartFrom.filter((other) => vms.definitions.get(other)),
    ...(content && isSized && { diskMebibytes: Math.ceil(content.sizeBytes / MEBIBYTE) }),
  }
  const init = {
    extras,
    find: async () => ({ ...found, ...(content && { diskBytes: content.sizeBytes }) }),
    fields: {
      ...(content && { isFilling: true, fillId: content.resumption?.id, isStopped: true }),
      ...(isIsolated && { isIsolated }),
    },
  }
  return await defineVm(vms, input, { ...init, signal }).catch((error: unknown) => {
    // Its former address is taken, or is in no gateway's subnet.
    const mayBeAddress = ['ERR_NODE_CONFLICT', 'ERR_NODE_USAGE'].includes(codeOf(error))
    if (input.address === undefined || !mayBeAddress) throw error
    return defineVm(vms, { ...input, address: undefined }, { ...init, signal })
  })
}

/** Fills the copy of the first host. The others get theirs from it. */
async function fillCopy(
  deps: Deps,
  vm: VmDefinition,
  { fill, sizeBytes, isResumed }: DiskContent & { readonly isResumed: boolean },
  signal: AbortSignal,
): Promise<void> {
  const node = vm.hosts[0]!
  // This waits until that host has learned of the VM.
  const { failures } = await askStopped(deps, { vm, nodes: [node] }, { type: 'list' }, signal)
  if (failures.length > 0) throw new NotReadyError(`${vm.name} gets no disk ${failures.join()}`)
  using link = await connectCopy(deps, { vm, node }, signal)
  const erase = () => link.ask({ type: 'erase' }, signal)
  // The host may have lost that copy, or be of an earlier release.
  await (isResumed ? link.ask({ type: 'resume' }, signal).catch(erase) : erase())
  const disk = createRemoteDisk({
    ...{ id: vm.name, sizeBytes, writer: 1n },
    call: async ({ value, bytes }) => {
      const request = { type: 'fill', request: diskRequest.parse(value) } as const
      return {
        value: undefined,
        bytes: new Uint8Array(),
        ...(await link.ask(request, signal, bytes)),
      }
    },
  })
  await fill(disk)
  await link.ask({ type: 'finish' }, signal)
  await deps.vms.leases.nameComplete(vm.name, { inSync: [node] })
}
