import { DatabaseNetwork, type RowClient, VM } from '../database-network.ts'
import type { DrillNode } from '../drill-node.ts'
import { BOOT_MS_MAX } from '../failover-options.ts'
import type { Formation } from '../formation.ts'
import { DrillFailedError } from '../until.ts'
import { VM_IMAGES } from '../vm-images.ts'
import { sendIfAlive, type Wire } from '../wire.ts'
import type { HealthFault, Role } from './options.ts'
import type { Injection, Scenario, ScenarioDeps } from './scenario.ts'

/** This many new rows show that the database still works. */
const ROWS = 5

/** A protected VM with PostgreSQL on its disk, and a client that commits rows on one connection. */
export class VmScenario implements Scenario {
  readonly formation: Formation
  readonly #network: DatabaseNetwork
  #client: RowClient | undefined

  constructor(deps: ScenarioDeps, wire: Wire) {
    this.#network = new DatabaseNetwork(deps, deps, wire)
    this.formation = this.#network.formation
  }

  async form(): Promise<void> {
    await this.formation.form()
    await this.#network.waitHosts(1)
    const wanted = { name: VM, image: VM_IMAGES.health, backups: 1 }
    const { address = '' } = (await this.#network.gateway.command('vm.create', wanted)).vm
    this.#client = this.#network.connect(address, 0)
    await this.#waitRows()
  }

  async inject(fault: HealthFault, role: Role): Promise<Injection> {
    const { gateway } = this.#network
    const active = await this.#network.waitProtected(1)
    const standby = this.formation.nodes.find((node) => node !== active && node !== gateway)
    const victim = role === 'leader' ? active : (standby ?? active)
    if (fault === 'qemu-hung') await stopQemu(victim)
    else await victim.loseVmDisks()
    return {
      victim,
      names: [fault === 'qemu-hung' ? 'qemu-hung' : 'vm-disk-missing'],
      expectWorking: () => this.#waitRows(),
      repair: async () => void (await this.#network.waitProtected(1)),
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client?.[Symbol.asyncDispose]()
    await this.#network[Symbol.asyncDispose]()
  }

  async #waitRows(): Promise<void> {
    const client = this.#client
    if (client === undefined) throw new TypeError('the scene must be formed')
    const wanted = client.acknowledged + ROWS
    const check = (): string | undefined => client.lacks(client.acknowledged >= wanted)
    await this.#network.until(check, 'committing rows', BOOT_MS_MAX)
  }
}

async function stopQemu(host: DrillNode): Promise<void> {
  const { here } = await host.command('vm.show', { name: VM })
  if (here?.qemuPid === undefined) throw new DrillFailedError(`${host.name} shows no QEMU`)
  sendIfAlive(here.qemuPid, 'SIGSTOP')
}
