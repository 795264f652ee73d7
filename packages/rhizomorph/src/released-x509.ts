/**
 * The X.509 writer is in `@mycelium/identity/x509`. This package has released it too, so this file
 * keeps those two exports with their released declarations.
 */
import type { KeyObject } from 'node:crypto'
import * as x509 from '@mycelium/identity/x509'
import { checkReleasedOptions, checkType } from '@mycelium/interface/arguments'

/** `CertificateInit` of `@mycelium/identity/x509` describes these fields. */
export interface CertificateInit {
  readonly subject: string
  readonly organization?: string
  readonly issuer: string
  readonly publicKey: KeyObject
  readonly issuerKey: KeyObject
  readonly validity?: { readonly from: number; readonly until: number }
  readonly isAuthority?: boolean
  readonly usage?: 'authority' | 'server' | 'client'
  readonly hosts?: readonly string[]
}

/** Calls `buildCertificate` of `@mycelium/identity/x509`, which new programs should import. */
export function buildCertificate(init: CertificateInit): string {
  checkType('init', init, 'object')
  checkReleasedOptions('buildCertificate', init, {
    subject: 'string',
    organization: 'string?',
    issuer: 'string',
    publicKey: ['export'],
    issuerKey: ['export'],
    validity: 'object?',
    isAuthority: 'boolean?',
    usage: 'string?',
    hosts: 'array?',
  })
  return x509.buildCertificate(init)
}
