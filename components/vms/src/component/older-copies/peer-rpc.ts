/** Lets a full node list, promote and delete the older copies that another node has of a disk. */
import { join } from 'node:path'
import { ConflictError, NotReadyError, withRemedy } from '@mycelium/component'
import { PeerRequest } from '@mycelium/component/peers'
import { holdsAll } from '@mycelium/endophyte'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import * as z from 'zod'
import { vmName } from '@mycelium/lan'
import { storageId, type VmDefinition } from '../definition.ts'
import { diskFolderOf } from '../folders.ts'
import { definitionOf } from '../store.ts'
import type { VmManagerDeps } from '../context.ts'
import type { VmManager } from '../vm-manager.ts'
import { vmNameOf } from '../disks/disk-folders.ts'
import { deleteCopy, findSetAside, moveIntoUse, readBootableCopies } from '../disks/copy-folders.ts'

/** The interval between checks of whether a copy has been closed. */
const POLL_INTERVAL_MS = 100
/** A promotion waits for a host process to end, and a large file takes long to delete. */
const TIMEOUTS_MS = { list: 10_000, promote: 60_000, delete: 500_000 } as const

const request = z.discriminatedUnion('type', [
  z.object({ type: z.literal('list'), vm: vmName }),
  /** The ids are those of the directory that was set aside, and of the one that the VM uses. */
  z.object({ type: z.literal('promote'), vm: vmName, from: storageId, to: storageId }),
  z.object({ type: z.literal('delete'), vm: vmName }),
])
const response = z.object({
  copies: z
    .array(
      z.object({
        folderId: storageId,
        fencing: z.string().regex(/^\d{1,20}$/),
        ageMs: z.int(),
        /** True if the VM uses this copy, and it has all that the guest wrote. */
        isCurrent: z.boolean(),
      }),
    )
    .optional(),
  deleted: z.array(z.string()).optional(),
  failure: z.string().optional(),
})
type Request = z.output<typeof request>
type Response = z.output<typeof response>

export const OLDER_COPIES = new PeerRequest<Request, Response>({
  name: 'vm-older-copies',
  summary: "list the node's copies of a VM's disk, have one boot, or delete those set aside",
  callers: 'full-nodes',
  refusal: 'only full nodes change VMs',
  request,
  response,
  auditAs: ({ type, vm }) => (type === 'list' ? undefined : `${type} ${vm}`),
  responseTo: (error) => ({ failure: withRemedy(error) }),
})

export interface OlderCopiesDeps extends VmManagerDeps {
  readonly vms: VmManager
}

/** Sends a request to a node, which may be this one. Rejects with `ERR_NODE_NOT_READY`. */
export async function askForCopies(
  deps: OlderCopiesDeps,
  node: NodeId,
  asked: Request,
  options: AbortOptions,
): Promise<Response> {
  const timeoutMs = TIMEOUTS_MS[asked.type]
  const answer = await OLDER_COPIES.ask(deps, node, asked, { ...options, timeoutMs }).catch(
    (cause: unknown) => {
      options.signal?.throwIfAborted()
      throw new NotReadyError(`${node} does not answer, or runs an older release`, { cause })
    },
  )
  if (answer.failure === undefined) return answer
  throw new NotReadyError(`on ${node}: ${answer.failure}`)
}

export function serveOlderCopies(deps: OlderCopiesDeps): Disposable {
  const { vms } = deps
  const diskFolder = diskFolderOf(deps.paths.dataFolder)
  return OLDER_COPIES.serve(deps, async (asked, { signal }) => {
    switch (asked.type) {
      case 'list':
        return { copies: await listCopies(deps, await definitionOf(vms, asked.vm)) }
      case 'promote': {
        const vm = await untilClosed(deps, asked, signal)
        await moveIntoUse(diskFolder, vm, asked.from)
        vms.sweeper.sweepSoon()
        return {}
      }
      case 'delete': {
        const names = await findSetAside(diskFolder, await vms.definitions.list({ signal }))
        const own = names.filter((name) => vmNameOf(name) === asked.vm)
        const deleted = own.map((name) => join(diskFolder, name))
        for (const folder of deleted) await deleteCopy(folder)
        vms.sweeper.sweepSoon()
        return { deleted }
      }
    }
  })
}

async function listCopies(
  { vms, clock, paths, membership }: OlderCopiesDeps,
  vm: VmDefinition,
): Promise<Response['copies']> {
  const { view, record } = await vms.leases.view(vm.name)
  const copies = await readBootableCopies(diskFolderOf(paths.dataFolder), vm)
  return copies.map(({ folderId, state, writtenAt }) => ({
    folderId,
    fencing: String(state.fencing),
    ageMs: Math.max(0, Math.round(clock.unixMs() - writtenAt)),
    isCurrent:
      folderId === (vm.folderId ?? vm.id) &&
      vm.hosts.includes(membership.node) &&
      (!record || holdsAll(state, { epoch: view.epoch, record }, membership.node)),
  }))
}

/** Waits until this node has seen the copy set aside, and nothing here has it open any more. */
async function untilClosed(
  { vms, clock }: OlderCopiesDeps,
  { vm: name, from, to }: Extract<Request, { readonly type: 'promote' }>,
  signal: AbortSignal,
): Promise<VmDefinition> {
  const isSeen = (now?: VmDefinition): true | undefined => now?.folderId === to || undefined
  await vms.definitions.until(name, isSeen, signal)
  for (; ; await pause(POLL_INTERVAL_MS, signal, clock)) {
    signal.throwIfAborted()
    const vm = await definitionOf(vms, name)
    if (!vm.isStopped || vm.folderId !== to || !vm.setAsideFolderIds?.includes(from))
      throw new ConflictError(`${name} was started or changed meanwhile`)
    await vms.idleDisks.close(vm)
    if ((await vms.hosts.holdingOf(name)) === 'ended' && !vms.health.copies.isOpen(vm)) return vm
  }
}
