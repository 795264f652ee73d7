import assert from 'node:assert/strict'
import type { ComplianceCase, NodeId } from '../base.ts'
import type { FencingLeases, LeaseInit, LeaseView } from '../fencing-leases.ts'
import { textOf } from './case-kit.ts'
import type { FencingLeasesSetup } from './fencing-leases-setup.ts'

/** The context of most cases: the setup and three clients. */
export interface LeaseContext {
  readonly setup: FencingLeasesSetup
  readonly ttlMs: number
  readonly a: FencingLeases
  readonly b: FencingLeases
  readonly c: FencingLeases
  /** The node id of `c`. */
  readonly third: NodeId
}

export function leaseCase(
  name: string,
  body: (context: LeaseContext) => Promise<void>,
): ComplianceCase<FencingLeasesSetup> {
  return {
    name,
    run: async (make) => {
      await using setup = await make()
      const [a, b, c] = setup.clients.map(({ leases }) => leases)
      assert.ok(a !== undefined && b !== undefined && c !== undefined, 'three clients are needed')
      const third = setup.clients[2]?.self
      assert.ok(third !== undefined)
      await body({ setup, ttlMs: setup.ttlMs, a, b, c, third })
    },
  }
}

export function record(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}

export function recordTextOf({ record }: Pick<LeaseView, 'record'>): string {
  return textOf(record)
}

export const NAME = 'vm/one'

/** Returns the `init` for an acquire that does not wait. */
export function atOnce({ ttlMs }: LeaseContext, text = ''): LeaseInit {
  return { ttlMs, record: record(text), wait: false }
}

export function waiting({ ttlMs }: LeaseContext, text = ''): LeaseInit {
  return { ttlMs, record: record(text) }
}

/** Advances time in small steps until `promise` settles. Fails after `ttlsMax` TTLs. */
export async function elapseUntil<T>(
  { setup, ttlMs }: LeaseContext,
  promise: Promise<T>,
  ttlsMax = 40,
): Promise<T> {
  let settled = false
  const watched = promise.finally(() => {
    settled = true
  })
  watched.catch(() => {}) // the caller sees it below
  const end = setup.clock.now() + ttlsMax * ttlMs
  while (!settled && setup.clock.now() < end) await setup.elapse(ttlMs / 20)
  assert.ok(settled, `nothing happened in ${ttlsMax} times to live`)
  return await watched
}
