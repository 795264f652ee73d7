/** A relay process that forwards encrypted traffic to a port, and can corrupt it. */
import type { AddressInfo } from 'node:net'
import { Cable } from '../../src/testing/cable.ts'
import { answerParent } from './answering.ts'

export interface RelayConfig {
  readonly host: string
  readonly port: number
}

export type RelayOrder = { readonly kind: 'listen' } | { readonly kind: 'spoil' }

const cable = new Cable(JSON.parse(process.argv[2] ?? '') as RelayConfig)

answerParent<RelayOrder>(async ({ kind }) => {
  if (kind === 'spoil') return cable.spoil()
  const { port } = (await cable.listen({ host: '0.0.0.0', port: 0 })) as AddressInfo
  return { port }
})
