import { VM_TTL_MS } from '@mycelium/vms'
import { DatabaseNetwork, PORT, VM } from './database-network.ts'
import type { DrillNode } from './drill-node.ts'
import { BOOT_MS_MAX } from './failover-options.ts'
import type { FailoverDeps } from './failover.ts'
import type { MajorityReport } from './majority-report.ts'
import { DrillFailedError } from './until.ts'
import { VM_IMAGES } from './vm-images.ts'
import { createWire } from './wire.ts'

/** The number of voters. All but one fail. */
const NODES = 3
/** The number of rows written before the failure. */
const ROWS = 50
/** The timeout for stopping the guest, whose lease expires within seconds. */
const STOP_MS_MAX = 30_000

export interface MajorityInit {
  /** The factor by which time limits are multiplied. */
  readonly slack: number
}

/**
 * Fails a majority of the nodes under a database VM, and brings them back. The guest must stop once
 * its lease cannot be renewed, and its disk must keep every acknowledged write. A violated
 * guarantee goes into the report. Rejects if the drill is aborted or cannot continue.
 */
export async function drillMajority(
  init: MajorityInit,
  deps: Omit<FailoverDeps, 'clock' | 'show'>,
): Promise<MajorityReport> {
  await using wire = await createWire(NODES, deps.signal)
  await using network = new DatabaseNetwork(init, deps, wire)
  return await new MajorityDrill(deps, network).run()
}

class MajorityDrill {
  readonly #deps: Omit<FailoverDeps, 'clock' | 'show'>
  readonly #network: DatabaseNetwork

  constructor(deps: Omit<FailoverDeps, 'clock' | 'show'>, network: DatabaseNetwork) {
    this.#deps = deps
    this.#network = network
  }

  async run(): Promise<MajorityReport> {
    const { note } = this.#deps
    const found = { ttlMs: VM_TTL_MS, stopMs: null, acknowledged: null, missing: null }
    const gateway = this.#network.gateway
    await this.#network.formation.form()
    note(`${gateway.name} creates a VM that runs PostgreSQL, and is its gateway`)
    const wanted = { name: VM, image: VM_IMAGES.majority, backups: 1, ttlMs: VM_TTL_MS }
    const { accelerator: accel, address = '' } = (await gateway.command('vm.create', wanted)).vm
    try {
      await using client = this.#network.connect(address, 0)
      const hasWritten = (): string | undefined => client.lacks(client.acknowledged >= ROWS)
      await this.#network.until(hasWritten, `writing ${ROWS} rows`, BOOT_MS_MAX)
      note(`a client writes numbered rows to ${address}:${PORT}, which flushes each`)
      const host = await this.#network.waitProtected(1)
      note(`${host.name} runs it, and a standby could take over`)
      const others = this.#network.formation.nodes.filter((node) => node !== host)
      const stopMs = await this.#loseMajority(host, others)
      await this.#regainMajority(others)
      const { acknowledged } = client
      const missing = await this.#readBack(address, acknowledged)
      const failures = missing === 0 ? [] : [`${missing} acknowledged rows are missing`]
      return { ...found, ok: missing === 0, accel, stopMs, acknowledged, missing, failures }
    } catch (error) {
      if (!(error instanceof DrillFailedError)) throw error
      return { ...found, ok: false, accel, failures: [error.message] }
    }
  }

  /** Cuts the power of the other nodes. Returns the milliseconds until the guest stopped. */
  async #loseMajority(host: DrillNode, others: readonly DrillNode[]): Promise<number> {
    const { here } = await host.command('vm.show', { name: VM })
    const { qemuPid } = here ?? {}
    if (qemuPid === undefined) throw new DrillFailedError('the host reports no QEMU process')
    await Promise.all(others.map((node) => node.pullPlug()))
    const names = others.map(({ name }) => name).join(' and ')
    this.#deps.note(`${names} lose power: the VM's lease cannot be renewed`)
    const hasEnded = (): string | undefined => (isAlive(qemuPid) ? 'it runs' : undefined)
    const stopMs = await this.#network.until(hasEnded, 'the end of the guest', STOP_MS_MAX)
    this.#deps.note(`${host.name} has stopped the guest after ${stopMs} ms`)
    return stopMs
  }

  async #regainMajority(others: readonly DrillNode[]): Promise<void> {
    await Promise.all(others.map((node) => node.restorePower()))
    const ms = await this.#network.formation.waitVoters()
    this.#deps.note(`they are back, and agree with the others after ${ms} ms`)
  }

  /** Boots the guest from its disk, and returns the number of missing rows. */
  async #readBack(address: string, acknowledged: number): Promise<number> {
    await this.#network.gateway.command('vm.stop', { name: VM })
    await this.#network.gateway.command('vm.start', { name: VM })
    await using client = this.#network.connect(address, acknowledged)
    const hasFound = (): string | undefined => client.lacks(client.missing !== undefined)
    const ms = await this.#network.until(hasFound, 'the start from the disk', BOOT_MS_MAX)
    this.#deps.note(`the guest has booted from its disk, and answers after ${ms} ms`)
    return client.missing ?? acknowledged
  }
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}
