import { codeOf } from '@mycelium/component'
import { createEndophyteHost, type EndophyteHostDeps, OtherMachineError } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { PROBE_PROTOCOL } from '../constants.ts'
import { PEER_TIMES } from '../host-protocol/channel-times.ts'
import { awaitBootTurn, type GuestRole, type RoleContext } from './guest-role.ts'
import { MemoryGovernor } from './memory-governor.ts'
import { verifyMemory } from './verify-memory.ts'

/** The error codes which mean that another host runs the guest or has newer state. */
const ELSEWHERE: ReadonlySet<string> = new Set(['ERR_ENDOPHYTE_NOT_IN_SYNC', 'ERR_LEASE_HELD'])

/** Runs a guest with replicated memory, or acts as its standby. */
export const hostWithMemory: GuestRole = async (deps, context) => {
  const { isFirst, disk, isNew } = context.setup
  const ended = isFirst || (disk && !isNew) ? await boot(deps, context) : 'elsewhere'
  return ended === 'elsewhere' ? await wait(deps, context) : ended
}

/**
 * Boots and runs the guest. If the lease changes meanwhile, this decides anew: the change may be a
 * late update by the failed host, after which no other host boots the guest.
 */
async function boot(deps: EndophyteHostDeps, context: RoleContext): ReturnType<typeof runRole> {
  try {
    return await runRole(deps, context, 'active')
  } catch (error) {
    if (codeOf(error) !== 'ERR_LEASE_CHANGED') throw error
    return await boot(deps, context)
  }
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
  { vm, setup, reporter, leaseRelease, peers, tell, adopt, turns, copyTurns }: RoleContext,
  role: 'active' | 'backup',
): Promise<Error | undefined | 'elsewhere'> {
  const { self, ttlMs, unprotected, pacing, bootEpoch, isNew, disk, ownPorts = [] } = setup
  const holderOf = (node: NodeId): NodeId => `${node}/${vm}` as NodeId
  const options = { ...pacing, vm, self, peers: peers(), ttlMs, unprotected, holderOf }
  const own = { ownPorts, ownProtocol: PROBE_PROTOCOL }
  // No probes watch the standby of a best-effort guest, so only its link tells that it has failed.
  const isProbed = pacing?.outputCommit !== 'best-effort'
  const lasting = { outlastsLease: true, ...(!isProbed && { linkGraceMs: PEER_TIMES.graceMs }) }
  const host = createEndophyteHost(
    { ...deps, channels: copyTurns.over(deps.channels, unprotected) },
    { ...options, ...own, ...lasting },
  )
  host.addEventListener('takeover', () => copyTurns.tookOver())
  host.addEventListener('stayed', () => copyTurns.left())
  host.addEventListener('in-sync', ({ detail }) => copyTurns.inSync(detail.members))
  const governor = new MemoryGovernor({ clock: deps.clock, host, reporter, tell }, setup)
  void host.ended.then(() => governor[Symbol.dispose]())
  adopt({
    host,
    governor,
    hasStandby: () => (host.stats()?.inSync.length ?? 0) > 0,
    verify: (checkpoints, signal) => verifyMemory(host, checkpoints, signal),
  })
  reporter.listen(host)
  reporter.listenToEpochs(host, deps.clock)
  leaseRelease.follow((heirs) => host.setHeirs(heirs))
  try {
    if (role === 'backup') await host.startStandby()
    else {
      const { beforeBoot } = governor
      const fromDisk = disk !== undefined && !isNew
      const beforeStart = (signal: AbortSignal) => awaitBootTurn({ turns, reporter }, signal)
      await host.startActive({ after: BigInt(bootEpoch), isNew, fromDisk, beforeStart, beforeBoot })
    }
  } catch (error) {
    await host.stop()
    if (role === 'active' && ELSEWHERE.has(codeOf(error))) return 'elsewhere'
    throw error
  }
  reporter.has(role)
  void reporter.followFigures(host, deps.clock)
  const reason = await host.ended
  await host.stop()
  return reason
}
