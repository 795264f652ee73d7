import { defineFindings } from '@mycelium/component'

const RENEW = 'correct the cause, then: mycelium https renew {project}'

export const FINDINGS = defineFindings({
  'https-no-certificate': {
    code: 'https-certificate',
    scope: 'network',
    severity: 'warning',
    subject: 'project',
    message: '{name} has no certificate: {problem}',
    fix: RENEW,
  },
  /** A project's certificate was not renewed in time. */
  'https-certificate': {
    scope: 'network',
    severity: 'warning',
    subject: 'project',
    message: 'the certificate of {name} {expiry}: {problem}',
    fix: RENEW,
  },
  /** The name servers of a full node know the domain, but have no address for one of its names. */
  'https-name-unresolved': {
    scope: 'network',
    severity: 'warning',
    subject: 'name',
    message: '{name} does not resolve',
    fix: [
      "add its DNS record, or exempt the domain from the router's DNS rebinding protection.",
      'To see the record: mycelium domain',
    ],
  },
  /** An order has left its TXT record, which hides a wildcard record from the name above it. */
  'https-record-left': {
    scope: 'network',
    severity: 'advice',
    subject: 'record',
    message: 'the order of a certificate has left the TXT record {record}',
    fix: 'remove it at the DNS provider, because it can keep a name from resolving',
  },
})
