import { VM_TTL_MS } from '@mycelium/lan/core'
import { DatabaseNetwork, PORT, type RowClient, VM } from './database-network.ts'
import type { DrillNode } from './drill-node.ts'
import { BOOT_MS_MAX } from './failover-options.ts'
import type { FailoverDeps } from './failover.ts'
import type { MajorityReport } from './majority-report.ts'
import { DrillFailedError } from './until.ts'
import { VM_IMAGES } from './vm-images.ts'
import { createWire } from './wire.ts'

/** The number of voters. All but one fail. */
const NODES = 3
/** The number of rows written in each phase. */
const ROWS = 50
/** The timeout for the guest to fall silent. Its lease expires within seconds. */
const STOP_MS_MAX = 30_000
/** How long the guest must not answer to count as silent. */
const SILENT_MS = VM_TTL_MS

export interface MajorityInit {
  /** The factor by which time limits are multiplied. */
  readonly slack: number
}

/**
 * Fails a majority of the nodes under a database VM, and brings them back. A guest without a
 * standby must fall silent once its lease cannot be renewed, and go on afterwards. Its disk must
 * keep every acknowledged write. A violated guarantee goes into the report. Rejects if the drill is
 * aborted or cannot continue.
 */
export async function drillMajority(
  init: MajorityInit,
  deps: Omit<FailoverDeps, 'clock' | 'show'>,
): Promise<MajorityReport> {
  await using wire = await createWire(NODES, deps.signal)
  await using network = new DatabaseNetwork({ ...init, withoutVms: NODES - 1 }, deps, wire)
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
    const { gateway, formation } = this.#network
    const [, standby, voter] = formation.nodes
    if (!standby || !voter) throw new TypeError('the test network has too few machines')
    await formation.form()
    await this.#network.waitHosts(1)
    note(`${gateway.name} creates a VM that runs PostgreSQL, and is its gateway`)
    const wanted = { name: VM, image: VM_IMAGES.majority, backups: 1, ttlMs: VM_TTL_MS }
    const { accelerator: accel, address = '' } = (await gateway.command('vm.create', wanted)).vm
    try {
      await using client = this.#network.connect(address, 0)
      await this.#untilWritten(client, `writing ${ROWS} rows`)
      note(`a client writes numbered rows to ${address}:${PORT}, which flushes each`)
      await this.#protectOnGateway()
      await this.#loseStandby(standby, client)
      const stopMs = await this.#loseMajority(voter, client)
      await this.#regainMajority([standby, voter], client)
      await gateway.command('vm.stop', { name: VM })
      const { acknowledged } = client
      const missing = await this.#readBack(address, acknowledged)
      const failures = missing === 0 ? [] : [`${missing} acknowledged rows are missing`]
      return { ...found, ok: missing === 0, accel, stopMs, acknowledged, missing, failures }
    } catch (error) {
      if (!(error instanceof DrillFailedError)) throw error
      return { ...found, ok: false, accel, failures: [error.message] }
    }
  }

  /** Moves the guest to the gateway, whose client can then listen while all others are off. */
  async #protectOnGateway(): Promise<void> {
    const { gateway } = this.#network
    if ((await this.#network.waitProtected(1)) !== gateway) {
      await gateway.command('vm.migrate', { name: VM })
      await this.#network.waitProtected(1)
    }
    this.#deps.note(`${gateway.name} runs it, and a standby could take over`)
  }

  /** Cuts the power of the standby, and waits until the guest answers without it. */
  async #loseStandby(standby: DrillNode, client: RowClient): Promise<void> {
    await standby.pullPlug()
    await this.#network.waitHost(
      ({ protectedBy }) => protectedBy.length === 0,
      'the loss',
      STOP_MS_MAX,
    )
    await this.#untilWritten(client, 'writing without a standby')
    this.#deps.note(
      `${standby.name} loses power: the guest answers, and only its lease guards that`,
    )
  }

  /** Cuts the power of the second voter. Returns the milliseconds until the guest's last answer. */
  async #loseMajority(voter: DrillNode, client: RowClient): Promise<number> {
    await voter.pullPlug()
    const lostAt = performance.now()
    this.#deps.note(`${voter.name} loses power too: the VM's lease cannot be renewed`)
    let last = { row: client.acknowledged, at: lostAt }
    const isSilent = (): string | undefined => {
      const [row, at] = [client.acknowledged, performance.now()]
      if (row !== last.row) last = { row, at }
      return at - last.at > SILENT_MS ? undefined : client.lacks(false) && 'it answers'
    }
    await this.#network.until(isSilent, 'the silence of the guest', STOP_MS_MAX)
    const stopMs = Math.round(last.at - lostAt)
    this.#deps.note(`the guest has fallen silent after ${stopMs} ms`)
    return stopMs
  }

  async #regainMajority(others: readonly DrillNode[], client: RowClient): Promise<void> {
    await Promise.all(others.map((node) => node.restorePower()))
    const ms = await this.#network.formation.waitVoters()
    this.#deps.note(`they are back, and agree with the others after ${ms} ms`)
    await this.#untilWritten(client, 'writing over the same connection')
    this.#deps.note('the guest has kept its memory, and answers over the same connection')
  }

  async #untilWritten(client: RowClient, what: string): Promise<void> {
    const rows = client.acknowledged + ROWS
    await this.#network.until(() => client.lacks(client.acknowledged >= rows), what, BOOT_MS_MAX)
  }

  /** Boots the guest from its disk, and returns the number of missing rows. */
  async #readBack(address: string, acknowledged: number): Promise<number> {
    await this.#network.gateway.command('vm.start', { name: VM })
    await using client = this.#network.connect(address, acknowledged)
    const hasFound = (): string | undefined => client.lacks(client.missing !== undefined)
    const ms = await this.#network.until(hasFound, 'the start from the disk', BOOT_MS_MAX)
    this.#deps.note(`the guest has booted from its disk, and answers after ${ms} ms`)
    return client.missing ?? acknowledged
  }
}
