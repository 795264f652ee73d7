/** Asks daemons whether their host process of a VM is old, and has them end an old one. */
import { PeerRequest, type PeerRequestDeps } from '@mycelium/component/peers'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import * as z from 'zod'
import { vmName } from '@mycelium/lan'
import type { LocalHosts } from '../supervisor/local-hosts.ts'
import { standbysIn, type VmView } from '../leases/vm-view.ts'
import { runsReplacedFiles } from '../../replaced-files.ts'

const request = z.object({
  vm: vmName,
  /** Ends the process if it is an old standby, and `protector` is in sync. */
  end: z.object({ protector: z.string().optional() }).optional(),
})
const response = z.object({
  process: z.enum(['old', 'current', 'unknown']),
  isStandby: z.boolean(),
  /** False if the process has said that it could not resume the guest. */
  hasMemory: z.boolean(),
  /** False if this machine is known to host no VMs. */
  mayHost: z.boolean(),
})
type Request = z.output<typeof request>
export type HostReport = z.output<typeof response>

export const RENEWALS = new PeerRequest({
  name: 'vm-renewal',
  summary: 'ask whether the host process of a VM is of an old release',
  callers: 'members',
  exceptions: [
    {
      summary: 'end an old host process that is a standby',
      callers: 'full-nodes',
      refusal: 'only a full node may end a host process',
      matches: ({ end }) => end !== undefined,
    },
  ],
  request,
  response,
  timeoutMs: 5_000,
})

export interface RenewalRpcDeps extends PeerRequestDeps {
  readonly version: string
  readonly hosts: () => Pick<LocalHosts, 'get' | 'holdingOf'>
  readonly view: (vm: string) => Promise<VmView>
  readonly mayHost: () => boolean
}

export class RenewalRpc implements Disposable {
  readonly #deps: RenewalRpcDeps
  readonly #served: Disposable

  constructor(deps: RenewalRpcDeps) {
    this.#deps = deps
    this.#served = RENEWALS.serve(deps, (asked) => this.#answer(asked))
  }

  /** Sends a request to a node, which may be this one. */
  async ask(node: NodeId, asked: Request, options: AbortOptions): Promise<HostReport> {
    return await RENEWALS.ask(this.#deps, node, asked, options)
  }

  [Symbol.dispose](): void {
    this.#served[Symbol.dispose]()
  }

  async #answer({ vm, end }: Request): Promise<HostReport> {
    const { view, hosts } = this.#deps
    const { self } = RENEWALS.transportOf(this.#deps)
    if (end === undefined) return await this.#report(vm)
    // The guest may have failed over since the step was planned.
    const now = await view(vm)
    const isElsewhere = now.active !== undefined && now.active !== self
    const isProtected =
      end.protector === undefined || standbysIn(now).some((node) => node === end.protector)
    const { process, isStandby } = await this.#report(vm)
    if (isElsewhere && isProtected && process === 'old' && isStandby) hosts().get(vm)?.end()
    return await this.#report(vm)
  }

  async #report(vm: string): Promise<HostReport> {
    const { hosts, version, mayHost } = this.#deps
    const host = hosts().get(vm)
    if (host?.pid === undefined) {
      const isSilent = host !== undefined || (await hosts().holdingOf(vm)) === 'unknown'
      const process = isSilent ? 'unknown' : 'current'
      return { process, isStandby: false, hasMemory: false, mayHost: mayHost() }
    }
    const isOld = host.release !== version || (await runsReplacedFiles(host))
    return {
      process: isOld ? 'old' : 'current',
      isStandby: host.state.role === 'backup' && !host.isEnding,
      hasMemory: host.state.hasMemory !== false,
      mayHost: mayHost(),
    }
  }
}
