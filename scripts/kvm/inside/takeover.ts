/**
 * The parts `root` and `user`: two daemons of that user host a guest with a disk, and a third one
 * of root is its gateway. A client loads the guest while it is taken over and moved. A further host
 * joins before the move, as a second standby.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { setTimeout } from 'node:timers/promises'
import { until } from '../../../packages/drills/src/drill/until.ts'
import type { System } from '../systems.ts'
import { BlockClient } from './block-client.ts'
import { check } from './check.ts'
import { Daemon } from './daemon.ts'

const name = 'blocks'
/** Time in the nested machine goes by instructions, so this bound holds on any host. */
const WAIT_MS_MAX = 120_000
/** Polling takes CPU time from everything else, since the machine has one CPU. */
const POLL_GAP_MS = 200
/** The writes that must be acknowledged before, between and after the takeovers. */
const WRITES = 8
const CHECKPOINTS = 2

export async function tryTakeover(who: 'root' | 'user', system: System): Promise<void> {
  if (who === 'user') execFileSync('useradd', ['--create-home', '--groups', 'kvm', who])
  const tier = who === 'root' ? system.rootTiers[0] : system.userTier
  using gateway = new Daemon(`${who}-gateway`, 'root', ['gateway: 10.77.0.1/24', 'vms: false'])
  using one = new Daemon(`${who}-one`, who, [])
  using two = new Daemon(`${who}-two`, who, [])
  using three = new Daemon(`${who}-three`, who, [])
  const network = new Network(gateway, [one, two])
  let client: BlockClient | undefined
  const loadAndVerify = async (): Promise<void> => {
    await network.waitProtected()
    client ??= new BlockClient(await network.waitServing())
    await waitForWrites(client)
    const found = await (
      await network.active()
    ).command('vm.verify', { name, checkpoints: CHECKPOINTS })
    assert.deepEqual(found, { name, tier, checkpoints: CHECKPOINTS, differingPagesMax: 0 })
  }
  const relocate = async (command: 'vm.failover' | 'vm.migrate'): Promise<void> => {
    const before = await network.active()
    await gateway.command(command, { name })
    if (command === 'vm.migrate') {
      const { vm } = await gateway.command('vm.show', { name })
      assert.notDeepEqual(vm.protectedBy, [], 'the other standby stays in sync')
    }
    assert.notEqual((await network.active()).id, before.id)
    await loadAndVerify()
  }
  const steps: readonly (readonly [string, () => Promise<void>])[] = [
    ['a VM runs under KVM', () => network.createVm()],
    [`the tier is ${tier}, and memory is equal under disk and network load`, loadAndVerify],
    ['a takeover keeps the connection, and memory is equal', () => relocate('vm.failover')],
    ['a second standby joins', () => network.addStandby(three)],
    ['a planned move keeps the connection, and memory is equal', () => relocate('vm.migrate')],
    [
      'every acknowledged block is on the disk',
      async () => {
        assert(client)
        await client.readAll()
        console.log(`${client.acknowledged} blocks were written and read back`)
      },
    ],
  ]
  for (const [text, step] of steps) {
    if (await check(`as ${who} under the unit: ${text}`, step)) continue
    await network.describe()
    break
  }
  client?.[Symbol.dispose]()
}

/** Polls until `poll` returns `undefined`, rather than a description of what is missing. */
async function wait(what: string, poll: () => Promise<string | undefined>): Promise<void> {
  const signal = new AbortController().signal
  await until(() => setTimeout(POLL_GAP_MS).then(poll), { signal, timeoutMs: WAIT_MS_MAX, what })
}

async function waitForWrites(client: BlockClient): Promise<void> {
  const wanted = client.acknowledged + WRITES
  await wait('writing', async () =>
    client.acknowledged >= wanted ? undefined : `${client.acknowledged} writes were acknowledged`,
  )
}

class Network {
  readonly #gateway: Daemon
  readonly #hosts: [Daemon, ...Daemon[]]

  constructor(gateway: Daemon, hosts: readonly [Daemon, Daemon]) {
    this.#gateway = gateway
    this.#hosts = [...hosts]
  }

  async createVm(): Promise<void> {
    for (const daemon of [this.#gateway, ...this.#hosts]) await this.#start(daemon)
    const [host] = this.#hosts
    host.type(['image', 'import', name, '/opt/block-server.disk', '--format', 'raw'])
    const { vm } = await host.command('vm.create', { name, image: name, memoryMebibytes: 96 })
    assert.equal(vm.accelerator, 'kvm')
  }

  async addStandby(daemon: Daemon): Promise<void> {
    await this.#start(daemon)
    const backups = this.#hosts.push(daemon) - 1
    // The command is refused until the new node offers to host VMs.
    await wait('the new host', () =>
      this.#gateway.command('vm.protect', { name, backups }).then(() => undefined, String),
    )
    await this.waitProtected(backups)
  }

  async #start(daemon: Daemon): Promise<void> {
    const isFounder = daemon === this.#gateway
    daemon.start(isFounder ? undefined : (await this.#gateway.command('token.create', {})).token)
    await wait('the start of a node', async () => {
      const status = await daemon.command('status', {}).catch(() => undefined)
      return status?.isReady ? undefined : (status?.message ?? 'it does not respond')
    })
  }

  async waitProtected(standbys = 1): Promise<void> {
    await wait('protection', async () => {
      const { vm } = await this.#gateway.command('vm.show', { name })
      return vm.state === 'running' && vm.protectedBy.length >= standbys ? undefined : vm.message
    })
  }

  /** Resolves to the guest's address, once its program listens. */
  async waitServing(): Promise<string> {
    const active = await this.active()
    await wait('the boot', async () => {
      const { output } = await active.command('vm.show', { name })
      return output.includes('block-server: ready') ? undefined : output.join('\n')
    })
    return (await active.command('vm.show', { name })).vm.address ?? ''
  }

  async active(): Promise<Daemon> {
    const { vm } = await this.#gateway.command('vm.show', { name })
    const active = this.#hosts.find(({ id }) => id === vm.node)
    assert(active, vm.message)
    return active
  }

  /** Prints what helps to understand a failure. */
  async describe(): Promise<void> {
    for (const host of this.#hosts) {
      console.log(JSON.stringify(await host.command('vm.show', { name }).catch(String)))
      console.log(host.log)
    }
  }
}
