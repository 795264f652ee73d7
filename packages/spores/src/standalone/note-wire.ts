/** The format of a member's note, which is JSON. A reader ignores fields that it does not know. */
import { checkFields, checkType } from '@mycelium/interface/arguments'
import type { MemberNote } from '../core/membership/listing.ts'
import { SporesWireError } from '../errors.ts'

const OPENING_BRACE = 0x7b

export function encodeMemberNote(note: MemberNote): Uint8Array {
  return Buffer.from(JSON.stringify(note))
}

/**
 * Returns `undefined` for the answer of an older version, which takes the request for a bootstrap.
 *
 * @throws {SporesWireError} `ERR_SPORES_WIRE`
 */
export function decodeMemberNote(bytes: Uint8Array): MemberNote | undefined {
  if (bytes[0] !== OPENING_BRACE) return undefined
  try {
    const note = JSON.parse(new TextDecoder().decode(bytes)) as MemberNote
    const { list, peers, released, replica } = note
    const arrays: (readonly string[])[] = [list, peers, released]
    if (replica !== undefined) {
      checkFields('replica', replica, { group: 'string', raftId: 'string', applied: 'number' })
      arrays.push(replica.voters, replica.votersOutgoing, replica.learners)
    }
    for (const array of arrays) {
      checkType('a list', array, 'array')
      for (const one of array) checkType('a member', one, 'string')
    }
    return note
  } catch (error) {
    throw new SporesWireError(`a member's note is malformed: ${(error as Error).message}`)
  }
}
