/** Asks daemons whether their host process of a VM is old, and has them end an old one. */
import { nodeId } from '@mycelium/component'
import type { AbortOptions, Clock, MessageTransport, NodeId } from '@mycelium/interface'
import { withTimeout } from '@mycelium/interface/system'
import * as z from 'zod'
import { vmName } from '../commands.ts'
import { standbysIn } from '../describe.ts'
import type { LocalHosts } from '../reconciler/local-hosts.ts'
import type { VmView } from '../vm-view.ts'
import { runsReplacedFiles } from './replaced-files.ts'

const ANSWER_MS_MAX = 5_000

const request = z.object({
  vm: vmName,
  /** Ends the process if it is an old standby, and `protector` is in sync. */
  end: z.object({ protector: nodeId.optional() }).optional(),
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

export interface RenewalRpcDeps {
  readonly clock: Clock
  /** The transport between daemons. This class registers its handler. */
  readonly transport: MessageTransport
  readonly version: string
  readonly hosts: () => Pick<LocalHosts, 'get' | 'holdingOf'>
  readonly view: (vm: string) => Promise<VmView>
  readonly mayHost: () => boolean
  readonly isAuthority: (node: NodeId) => boolean
}

export class RenewalRpc implements Disposable {
  readonly #deps: RenewalRpcDeps
  readonly #unhandle: () => void

  constructor(deps: RenewalRpcDeps) {
    this.#deps = deps
    this.#unhandle = deps.transport.handle(async (from, bytes) =>
      encode(await this.#answer(from, request.parse(decode(bytes)))),
    )
  }

  /** Sends a request to a node, which may be this one. */
  async ask(node: NodeId, asked: Request, options: AbortOptions): Promise<HostReport> {
    const { clock, transport } = this.#deps
    if (node === transport.self) return await this.#answer(node, asked)
    const answer = await withTimeout({ clock, ms: ANSWER_MS_MAX, ...options }, (signal) =>
      transport.request(node, encode(asked), { signal }),
    )
    return response.parse(decode(answer))
  }

  [Symbol.dispose](): void {
    this.#unhandle()
  }

  async #answer(from: NodeId, { vm, end }: Request): Promise<HostReport> {
    const { isAuthority, view, hosts, transport } = this.#deps
    if (end === undefined) return await this.#report(vm)
    if (!isAuthority(from)) throw new Error('only a full node may end a host process')
    // The guest may have failed over since the step was planned.
    const now = await view(vm)
    const isElsewhere = now.active !== undefined && now.active !== transport.self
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

const encode = (value: Request | HostReport): Uint8Array => Buffer.from(JSON.stringify(value))
const decode = (bytes: Uint8Array): unknown => JSON.parse(Buffer.from(bytes).toString())
