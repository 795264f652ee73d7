import { DatabaseNetwork, type RowClient, VM } from '../database-network.ts'
import type { DrillNode } from '../drill-node.ts'
import { BOOT_MS_MAX, PROTECTED_MS_MAX } from '../failover-options.ts'
import type { Formation } from '../formation.ts'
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
    const qemuPid = await this.#waitQemu(victim, role === 'leader' ? 'active' : 'backup')
    if (fault === 'qemu-hung') sendIfAlive(qemuPid, 'SIGSTOP')
    else await victim.loseVmDisks()
    return {
      victim,
      names: [fault === 'qemu-hung' ? 'qemu-hung' : 'vm-disk-missing'],
      expectWorking: () => this.#waitRows(),
      repair: () => this.#waitRepaired(victim, qemuPid),
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client?.[Symbol.asyncDispose]()
    await this.#network[Symbol.asyncDispose]()
  }

  /**
   * Waits until the victim is a standby with a new QEMU. The VM may count as protected long before:
   * a faulty standby is dropped only after a check, and a faulty active host has yet to move it.
   */
  async #waitRepaired(victim: DrillNode, formerPid: number): Promise<void> {
    await this.#waitQemu(victim, 'backup', formerPid)
    await this.#network.waitHost(
      ({ protectedBy }) => protectedBy.includes(victim.id),
      `protection by ${victim.name}`,
      PROTECTED_MS_MAX,
    )
  }

  /** Waits until a host has this role and a QEMU other than a former one, and returns its id. */
  async #waitQemu(host: DrillNode, role: 'active' | 'backup', formerPid?: number): Promise<number> {
    let pid = 0
    const check = async (): Promise<string | undefined> => {
      const { here } = await host.command('vm.show', { name: VM })
      if (here?.role !== role || here.qemuPid === undefined) return here?.text ?? 'it hosts no VM'
      pid = here.qemuPid
      return pid === formerPid ? 'it has not been replaced' : undefined
    }
    const what = `finding the ${role === 'active' ? 'active' : 'standby'} QEMU on ${host.name}`
    await this.formation.wait(() => check().catch(String), what, PROTECTED_MS_MAX)
    return pid
  }

  async #waitRows(): Promise<void> {
    const client = this.#client
    if (client === undefined) throw new TypeError('the scene must be formed')
    const wanted = client.acknowledged + ROWS
    const check = (): string | undefined => client.lacks(client.acknowledged >= wanted)
    await this.#network.until(check, 'committing rows', BOOT_MS_MAX)
  }
}
