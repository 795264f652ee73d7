import { createHash } from 'node:crypto'
import type { Digest } from '../../core/apply/guest-model.ts'

export const digest: Digest = (value) =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex')
