/**
 * Orders certificates by ACME with DNS-01, for keys that stay elsewhere.
 *
 * @packageDocumentation
 */
export { type AcmeAccount, createAccountKey, orderCertificate, type OrderOptions } from './acme.ts'
export { renewalTimeOf, type Validity } from './core/schedule.ts'
export { AcmeError } from './errors.ts'
