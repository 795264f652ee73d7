import type { Tunnel } from '../../backups/tunnel.ts'
import type { Supervisors } from '../supervisors.ts'
import type { StoreName } from './hosted-stores.ts'
import { openPatientTunnel } from './patient-tunnel.ts'

/** This node's tunnels to the stores of other networks. Each connection needs the import anew. */
export class Tunnels implements AsyncDisposable {
  readonly #supervisors: Supervisors
  readonly #open = new Map<string, Promise<Tunnel>>()

  constructor(supervisors: Supervisors) {
    this.#supervisors = supervisors
  }

  to(named: StoreName): Promise<Tunnel> {
    const key = `${named.bridge}/${named.name}`
    let tunnel = this.#open.get(key)
    if (tunnel === undefined) {
      tunnel = openPatientTunnel((signal) => this.#supervisors.connect(named, { signal }))
      this.#open.set(key, tunnel)
      tunnel.catch(() => this.#open.delete(key)) // The caller sees the error.
    }
    return tunnel
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closing = [...this.#open.values()].map(async (one) => (await one)[Symbol.asyncDispose]())
    await Promise.allSettled(closing)
  }
}
