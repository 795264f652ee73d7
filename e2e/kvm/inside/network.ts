/** A network of daemons in the nested machine, with one VM. */
import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import { until } from '../../../components/drills/src/drill/until.ts'
import type { Daemon } from './daemon.ts'

export const name = 'guest'
/** Time in the nested machine goes by instructions, so this bound holds on any host. */
const WAIT_MS_MAX = 120_000
/** Polling takes CPU time from everything else, since the machine has one CPU. */
const POLL_GAP_MS = 200

/** Polls until `poll` returns `undefined`, rather than a description of what is missing. */
export async function wait(what: string, poll: () => Promise<string | undefined>): Promise<void> {
  const signal = new AbortController().signal
  await until(() => setTimeout(POLL_GAP_MS).then(poll), { signal, timeoutMs: WAIT_MS_MAX, what })
}

export class Network {
  readonly #gateway: Daemon
  readonly #hosts: [Daemon, ...Daemon[]]

  /** @param gateway - the founder, which may be one of the hosts */
  constructor(gateway: Daemon, hosts: readonly [Daemon, Daemon]) {
    this.#gateway = gateway
    this.#hosts = [...hosts]
  }

  async form(): Promise<void> {
    for (const daemon of new Set([this.#gateway, ...this.#hosts])) await this.#start(daemon)
  }

  /** Imports /opt/IMAGE.raw with these options, and boots it. */
  async createVm(image: string, options: readonly string[] = [], survive?: 'disk'): Promise<void> {
    const [host] = this.#hosts
    host.type(['image', 'import', image, `/opt/${image}.raw`, '--format', 'raw', ...options])
    const { vm } = await host.command('vm.create', { name, image, memoryMebibytes: 96, survive })
    assert.equal(vm.accelerator, 'kvm')
  }

  async addStandby(daemon: Daemon): Promise<void> {
    await this.#start(daemon)
    const standbyCount = this.#hosts.push(daemon) - 1
    // The command is refused until the new node offers to host VMs.
    await wait('the new host', () =>
      this.#gateway
        .command('vm.protect', { name, backups: standbyCount })
        .then(() => undefined, String),
    )
    await this.waitProtected(standbyCount)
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
