import { createEndophyteHost, type EndophyteHostDeps, OtherMachineError } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import type { GuestRole, RoleContext } from './guest-role.ts'
import { verifyMemory } from './verify-memory.ts'

/** The error codes which mean that another host runs the guest or has newer state. */
const ELSEWHERE: ReadonlySet<string> = new Set([
  'ERR_ENDOPHYTE_NOT_IN_SYNC',
  'ERR_LEASE_HELD',
  'ERR_LEASE_CHANGED',
])

/** Runs a guest with replicated memory, or acts as its standby. */
export const hostWithMemory: GuestRole = async (deps, context) => {
  const { isFirst, disk, isNew } = context.setup
  if (isFirst || (disk && !isNew)) {
    const ended = await runRole(deps, context, 'active')
    if (ended !== 'elsewhere') return ended
  }
  return await wait(deps, context)
}

/**
 * Acts as a standby. A version 1 definition names no machine type: the guest booted on the newest
 * one of a QEMU that may be older or newer than the local one. So this retries with the active
 * host's type.
 */
async function wait(deps: EndophyteHostDeps, context: RoleContext): Promise<Error | undefined> {
  const ended = await runRole(deps, context, 'backup')
  if (ended === 'elsewhere') return undefined
  const { qemu, hardware } = deps.machine
  if (!(ended instanceof OtherMachineError) || hardware) return ended
  const { machineType } = ended
  if (!qemu.machineTypes.includes(machineType)) return ended
  const machine = { ...deps.machine, qemu: { ...qemu, machineType } }
  return await wait({ ...deps, machine }, context)
}

/**
 * Runs one role until it ends. Returns `elsewhere` if the guest cannot boot here because it runs,
 * or last ran, on another node.
 */
async function runRole(
  deps: EndophyteHostDeps,
  { vm, setup, reporter, leaseRelease, peers, adopt }: RoleContext,
  role: 'active' | 'backup',
): Promise<Error | undefined | 'elsewhere'> {
  const { self, ttlMs, unprotected, pacing, bootEpoch, isNew, disk } = setup
  const holderOf = (node: NodeId): NodeId => `${node}/${vm}` as NodeId
  const options = { ...pacing, vm, self, peers: peers(), ttlMs, unprotected, holderOf }
  const host = createEndophyteHost(deps, options)
  adopt({
    host,
    hasStandby: () => (host.stats()?.inSync.length ?? 0) > 0,
    verify: (checkpoints, signal) => verifyMemory(host, checkpoints, signal),
  })
  reporter.listen(host)
  reporter.listenToEpochs(host, deps.clock)
  leaseRelease.follow((heirs) => host.setHeirs(heirs))
  try {
    if (role === 'backup') await host.startBackup()
    else {
      const fromDisk = disk !== undefined && !isNew
      await host.startActive({ after: BigInt(bootEpoch), isNew, fromDisk })
    }
  } catch (error) {
    await host.stop()
    const { code = '' } = error as { code?: string }
    if (role === 'active' && ELSEWHERE.has(code)) return 'elsewhere'
    throw error
  }
  reporter.has(role)
  host.setPeers(peers())
  const reason = await host.ended
  await host.stop()
  return reason
}
