/**
 * The part `notifiers`: counts what one checkpoint asks of KVM, for a Linux guest with two disks,
 * two vCPUs and a network card. The guest runs programs/disk-reader.c. It boots in a QEMU as
 * earlier releases start it, moves to one as this build starts it, and moves back.
 */
import assert from 'node:assert/strict'
import { chmodSync, readFileSync } from 'node:fs'
import { acceleratedPlatform } from '../../../packages/endophyte/src/core/probe/host-abilities.ts'
import { createGuardedMachine } from '../../../packages/endophyte/src/machine/guarded-machine.ts'
import type { GuardedMachineInit } from '../../../packages/endophyte/src/machine/machine-init.ts'
import { probeProcessor, probeQemu } from '../../../packages/endophyte/src/index.ts'
import type { Machine } from '../../../packages/endophyte/src/machine/machine.ts'
import { check } from './check.ts'
import { KernelCalls } from './kernel-calls.ts'

const GUEST = '/opt/disk-reader'
/** These arguments undo this build's, since the last `-global` of a property counts. */
const AS_RELEASED = ['-global', 'virtio-blk-pci.ioeventfd=on']
const CHECKPOINTS = 3
const ROUND_TIMEOUT_MS = 120_000

/**
 * The kernel's functions that are counted, with the most calls per checkpoint. The first three
 * carry out the ioctls KVM_IOEVENTFD, KVM_IRQFD and KVM_SET_GSI_ROUTING. The network card remains:
 * its three queues, with an address in memory and a port each, are removed and added again. An
 * address in memory is on two of KVM's buses, and so takes two grace periods.
 */
const CALLS_MAX = {
  kvm_ioeventfd: 12,
  kvm_irqfd: 0,
  kvm_set_irq_routing: 0,
  synchronize_srcu_expedited: 18,
  synchronize_srcu: 0,
} as const

type Counts = Readonly<Record<string, number>>

export async function tryNotifiers(): Promise<void> {
  const current = await describeMachine()
  const released = { ...current, deviceArguments: AS_RELEASED }
  using calls = new KernelCalls(Object.keys(CALLS_MAX))
  let machine = createGuardedMachine(released, 'run')
  const moveTo = async (init: GuardedMachineInit): Promise<void> => {
    const head = await machine.saveHead()
    await awaitRound(machine)
    const state = await machine.stopAndSaveState().state
    machine = createGuardedMachine(init, 'wait', await machine.leaveRegion())
    await machine.start()
    await machine.load(head, state)
    await machine.cont()
    await awaitRound(machine)
  }
  const steps: Readonly<Record<string, () => Promise<void>>> = {
    'as earlier releases start QEMU, a checkpoint rebuilds the irqfds of the disks': async () => {
      await machine.start()
      await machine.cont()
      await awaitRound(machine)
      // This control shows that the probes see the calls.
      assert((await countCalls(machine, calls))['kvm_irqfd'])
    },
    'a guest continues its disk requests from the state of an earlier release': () =>
      moveTo(current),
    'a checkpoint touches no irqfd, and waits only for 18 expedited grace periods': async () => {
      const counts = await countCalls(machine, calls)
      for (const [name, most] of Object.entries(CALLS_MAX)) {
        assert(counts[name]! <= most, `${name} was called ${counts[name]} times`)
      }
    },
    'an earlier release continues those requests from the state of this one': () =>
      moveTo(released),
  }
  for (const [name, step] of Object.entries(steps)) if (!(await check(name, step))) break
  await machine[Symbol.asyncDispose]()
}

async function describeMachine(): Promise<GuardedMachineInit> {
  const qemu = await probeQemu()
  const disk = `${GUEST}.raw`
  chmodSync(disk, 0o666)
  return {
    ...acceleratedPlatform('x86_64', [await probeProcessor({ qemu })]),
    qemu,
    guest: { kernelPath: `${GUEST}.kernel`, initrdPath: `${GUEST}.initrd` },
    kernelArguments: `${readFileSync(`${GUEST}.arguments`, 'utf8')} guest.address=10.77.0.2/24`,
    memoryBytes: 128 * 2 ** 20,
    vcpus: 2,
    networkCard: { mac: '52:54:0a:4d:00:02' },
    localDisks: [{ path: disk, isWritable: true }, { content: new Uint8Array(2 ** 20) }],
  }
}

/** Resolves when the guest has made a whole round. The first line may be from before the call. */
function awaitRound(machine: Machine): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const seen: string[] = []
  const ended = new AbortController()
  const timer = setTimeout(() => {
    reject(new Error(`the guest does not read its disks:\n${seen.join('\n')}`))
  }, ROUND_TIMEOUT_MS)
  machine.addEventListener(
    'console',
    ({ detail }) => {
      seen.push(...detail.lines)
      if (seen.filter((line) => line.includes('disk-reader: round')).length > 2) resolve()
    },
    { signal: ended.signal },
  )
  return promise.finally(() => {
    clearTimeout(timer)
    ended.abort()
  })
}

/** Prints and returns the most calls of each function in one of several checkpoints. */
async function countCalls(machine: Machine, calls: KernelCalls): Promise<Counts> {
  const counts = Object.fromEntries(Object.keys(CALLS_MAX).map((name) => [name, 0]))
  for (let count = 0; count < CHECKPOINTS; count++) {
    const all = await calls.during(async () => {
      await machine.stopAndSaveState().state
      await machine.cont()
    })
    // KVM removes irqfds in a worker thread, so the calls of all threads count. Only the watches on
    // files, which systemd has, use SRCU besides.
    const made = all.filter(({ caller }) => !caller.startsWith('fsnotify_'))
    for (const [name, most] of Object.entries(counts)) {
      counts[name] = Math.max(most, made.filter((call) => call.name === name).length)
    }
    await awaitRound(machine)
  }
  const listed = Object.entries(counts).map(([name, count]) => `${name} ${count}`)
  console.log(`calls per checkpoint: ${listed.join(', ')}`)
  return counts
}
