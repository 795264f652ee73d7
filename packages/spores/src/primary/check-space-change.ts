/** Checks the types in a change of a key space. The codec checks the bounds of their values. */
import { checkFields, checkType } from '@mycelium/interface/arguments'
import type { SpaceChange, SpaceRange, SpaceStep } from '../core/spaces/model.ts'

/** @throws {TypeError} if a field has a wrong type */
export function checkSpaceChange(change: SpaceChange | SpaceStep): void {
  checkType('a change or step', change, 'object')
  switch (change.type) {
    case 'transact':
      checkFields('change', change, { compare: 'array', success: 'array', failure: 'array' })
      for (const one of change.compare) {
        checkFields('a comparison', one, { is: 'string', of: 'string' })
        checkType('to', one.to, one.of === 'value' ? 'bytes' : 'bigint')
        checkRange(one.range)
      }
      for (const step of change.success) checkSpaceChange(step)
      for (const step of change.failure) checkSpaceChange(step)
      return
    case 'get':
      // Releases read the newest revision if a step named none.
      if (change.revision !== undefined) checkType('revision', change.revision, 'number')
      if (change.limit !== undefined) checkType('limit', change.limit, 'number')
      return checkRange(change.range)
    case 'put':
      if (change.value !== undefined) checkType('value', change.value, 'bytes')
      if (change.lease !== undefined) checkType('lease', change.lease, 'bigint')
      return checkType('key', change.key, 'string')
    case 'delete':
      return checkRange(change.range)
    case 'grant':
      return checkFields('change', change, { lease: 'bigint', ttlSeconds: 'number' })
    case 'revoke':
    case 'expire':
      return checkType('lease', change.lease, 'bigint')
    case 'compact':
      return checkType('revision', change.revision, 'number')
    default:
      throw new TypeError('type must be that of a change or of a step')
  }
}

function checkRange(range: SpaceRange): void {
  checkFields('range', range, { key: 'string' })
  if (range.end !== undefined) checkType('end', range.end, 'string')
}
