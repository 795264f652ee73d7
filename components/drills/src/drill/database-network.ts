import { Child, ownProgram } from '../demo/child.ts'
import type { CommandResult } from '../node-client.ts'
import { DrillNode } from './drill-node.ts'
import { PROTECTED_MS_MAX } from './failover-options.ts'
import type { FailoverDeps } from './failover.ts'
import { Formation } from './formation.ts'
import type { RowEvent, RowWriterInit } from './row-writer.ts'
import { DrillFailedError } from './until.ts'
import type { Wire } from './wire.ts'

export const VM = 'database'
export const PORT = 5_432
const GATEWAY_ADDRESS = '10.77.0.1/24'

type Vm = CommandResult<'vm.show'>['vm']

/** A test network for a PostgreSQL VM. The first machine is the gateway. All but one are hosts. */
export class DatabaseNetwork implements AsyncDisposable {
  readonly formation: Formation
  /** The VM's gateway. */
  readonly gateway: DrillNode
  readonly #gatewayPrefix: readonly string[]

  /** `withoutVms` is the index of the machine that is no host. By default it is the gateway. */
  constructor(
    { slack, withoutVms = 0 }: { readonly slack: number; readonly withoutVms?: number },
    deps: Pick<FailoverDeps, 'signal' | 'folder' | 'note'>,
    { places }: Wire,
  ) {
    const { signal, folder, note: progress } = deps
    const nodes = places.map((place, at) => {
      const args = at === 0 ? ['--gateway', GATEWAY_ADDRESS] : []
      if (at === withoutVms) args.push('--no-vms')
      return new DrillNode({ name: `node-${at + 1}`, place, folder, signal, args })
    })
    const [gateway] = nodes
    if (gateway === undefined) throw new TypeError('the test network has no machines')
    this.gateway = gateway
    this.#gatewayPrefix = places[0]?.prefix ?? []
    this.formation = new Formation({ signal, progress }, { nodes, slack })
  }

  /** Kills every process, since the VM would outlive its daemon. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.formation.nodes.map((node) => node.failMachine()))
  }

  /** Waits until enough nodes have announced that they host VMs. */
  async waitHosts(standbyCount: number): Promise<void> {
    await this.formation.wait(async () => {
      const { hosts } = await this.gateway.command('vm.plan', {
        name: VM,
        image: 'postgres',
        backups: standbyCount,
      })
      return hosts.length > standbyCount ? undefined : `there are ${hosts.length}`
    }, 'finding hosts')
  }

  /** Waits until the VM has this many standbys, and returns its active host. */
  async waitProtected(standbyCount: number): Promise<DrillNode> {
    const isProtected = ({ protectedBy }: Vm): boolean => protectedBy.length >= standbyCount
    return await this.waitHost(isProtected, 'protection', PROTECTED_MS_MAX)
  }

  /** Waits until the VM meets a condition, and returns its active host. */
  async waitHost(isSo: (vm: Vm) => boolean, what: string, timeoutMs: number): Promise<DrillNode> {
    let host: DrillNode | undefined
    const check = async (): Promise<string | undefined> => {
      const { vm } = await this.gateway.command('vm.show', { name: VM })
      host = this.formation.nodes.find(({ id }) => id === vm.node)
      return host && isSo(vm) ? undefined : vm.message
    }
    // Errors are retried, because the Raft leader may have failed with the VM's host.
    await this.formation.wait(() => check().catch(String), what, timeoutMs)
    if (host === undefined) throw new DrillFailedError('no node runs the VM')
    return host
  }

  connect(host: string, acknowledged: number): RowClient {
    return new RowClient({ host, port: PORT, acknowledged }, this.#gatewayPrefix)
  }

  async until(check: () => string | undefined, what: string, timeoutMs: number): Promise<number> {
    return await this.formation.wait(() => Promise.resolve(check()), what, timeoutMs)
  }
}

/** A handle on a database client that runs in its own process on the gateway's machine. */
export class RowClient implements AsyncDisposable {
  readonly #child: Child<never, RowEvent>
  acknowledged: number
  /** The number of lost rows, known once the database responds. */
  missing: number | undefined
  #hasEnded = false

  constructor({ host, port, acknowledged }: RowWriterInit, prefix: readonly string[]) {
    this.acknowledged = acknowledged
    const numbers = ['--port', `${port}`, '--acknowledged', `${acknowledged}`]
    this.#child = new Child(
      ['row-writer', '--host', host, ...numbers],
      (event) => {
        if (event.type === 'found') this.missing = event.missing
        else this.acknowledged = event.row
      },
      { ...ownProgram(), prefix },
    )
    void this.#child.exited.then(() => (this.#hasEnded = true))
  }

  /** Returns a reason to keep waiting, unless `isDone`. Throws if the client has exited. */
  lacks(isDone: boolean): string | undefined {
    if (isDone) return undefined
    if (!this.#hasEnded) return 'the database does not answer'
    throw new DrillFailedError(`the client of the VM ended: ${this.#child.complaint}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child.stop()
  }
}
