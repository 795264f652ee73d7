import {
  type Certificate,
  createSigner,
  type Membership,
  type MemberSession,
  nodeIdOf,
} from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { createWorld } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import { LinkAuthorization } from '../../src/component/link-authorization.ts'

const keyOf = (number: number): Uint8Array =>
  createSigner(new Uint8Array(32).fill(number)).publicKey
const self = nodeIdOf(keyOf(1))
const peer = nodeIdOf(keyOf(2))

function sessionOf(node: NodeId, certificateUntil: number): MemberSession {
  const nodeType = 'hypha'
  return { node, nodeType, roles: [], score: 500, isDegraded: false, certificateUntil }
}

/** The part of a membership that link authorization uses. */
class Members {
  readonly node = self
  readonly revoked = new Set<string>()
  readonly revokedSerials = new Set<Uint8Array>()
  readonly lastCertificates = new Map<NodeId, Certificate>()
  connected: MemberSession[] = []
  proven: (session: MemberSession) => void = () => {}
  hasNetwork = true

  get state(): Membership['state'] {
    if (!this.hasNetwork) return undefined
    const isNodeRevoked = (key: Uint8Array): boolean => this.revoked.has(nodeIdOf(key))
    const isCertificateRevoked = (serial: Uint8Array): boolean => this.revokedSerials.has(serial)
    return { isNodeRevoked, isCertificateRevoked } as unknown as Membership['state']
  }

  status(): ReturnType<Membership['status']> {
    return { node: self, members: this.connected }
  }

  addEventListener(type: string, listener: (event: { readonly detail: never }) => void): void {
    if (type !== 'member:proven') return
    this.proven = (detail) => listener({ detail: detail as never })
  }
}

function createStanding(members: Members) {
  const { clock } = createWorld({ seed: 1 })
  const standing = new LinkAuthorization({ clock }, members)
  return { clock, standing, nowSeconds: Math.floor(clock.unixMs() / 1_000) }
}

describe('link authorization', () => {
  it('allows an authenticated member until its certificate expires, connected or not', () => {
    const members = new Members()
    const { clock, standing, nowSeconds } = createStanding(members)
    expect(standing.mayLink(peer)).toBe(false)
    members.proven(sessionOf(peer, nowSeconds + 60))
    expect(standing.mayLink(peer)).toBe(true)
    clock.advanceSync(61_000)
    expect(standing.mayLink(peer)).toBe(false)
  })

  it('allows a member with a renewed certificate', () => {
    const members = new Members()
    const { clock, standing, nowSeconds } = createStanding(members)
    members.connected = [sessionOf(peer, nowSeconds + 60)]
    expect(standing.mayLink(peer)).toBe(true)
    clock.advanceSync(61_000)
    members.connected = [sessionOf(peer, nowSeconds + 600)]
    expect(standing.mayLink(peer)).toBe(true)
  })

  it('denies a revoked node despite its certificate, and allows this node until revoked', () => {
    const members = new Members()
    const { standing, nowSeconds } = createStanding(members)
    members.proven(sessionOf(peer, nowSeconds + 60))
    expect(standing.mayLink(self)).toBe(true)
    members.revoked.add(peer).add(self)
    expect(standing.mayLink(peer)).toBe(false)
    expect(standing.mayLink(self)).toBe(false)
  })

  it('allows a member from before a restart, until its certificate is revoked', () => {
    const members = new Members()
    const [serial, notAfter] = [new Uint8Array(16), 2 ** 32]
    members.lastCertificates.set(peer, { serial, notAfter } as Certificate)
    const { standing } = createStanding(members)
    expect(standing.standings).toEqual([{ node: peer, until: notAfter * 1_000 }])
    members.revokedSerials.add(serial)
    expect(standing.standings).toEqual([])
  })

  it('denies all nodes while this node is not in a network', () => {
    const members = new Members()
    members.hasNetwork = false
    const { standing } = createStanding(members)
    expect(standing.mayLink(self)).toBe(false)
  })

  it('identifies a node by the key in its certificate', () => {
    expect(createStanding(new Members()).standing.nodeOf(keyOf(2))).toBe(peer)
  })
})
