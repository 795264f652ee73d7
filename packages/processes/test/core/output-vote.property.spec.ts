import type { NodeId } from '@mycelium/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { OutputVote } from '../../src/core/output-vote.ts'

const bytes = fc.uint8Array({ max: 1, maxLength: 8 })
const part = fc.tuple(fc.nat(2), fc.nat(8), fc.nat(8))

it('releases exactly what two replicas have, in any order, and names the third', async () => {
  await fc.assert(
    fc.property(bytes, bytes, fc.array(part, { maxLength: 20 }), (right, third, parts) => {
      const vote = new OutputVote(0)
      const [released, named] = [[] as number[], [] as string[]]
      const wholes = [2, 0, 1].map((replica) => [replica, 0, 8] as const)
      for (const [replica, from, length] of [...parts, ...wholes]) {
        const stream = replica === 2 ? third : right
        const offset = Math.min(from, stream.length)
        const chunk = {
          offset,
          bytes: stream.subarray(offset, offset + length),
          isEnded: offset + length >= stream.length,
        }
        const { agreed, outvoted } = vote.add(`${replica}` as NodeId, chunk)
        released.push(...agreed)
        named.push(...outvoted)
        if (vote.isEnded) expect(released).toEqual([...right])
      }
      expect(vote.isEnded).toBe(true)
      // What a replica has skipped cannot be compared.
      const hasSkipped = parts.some(([replica, from]) => replica === 2 && from > 0)
      if (right.join() === third.join()) expect(named).toEqual([])
      else if (!hasSkipped || named.length > 0) expect(named).toEqual(['2'])
    }),
    { numRuns: 2_000 },
  )
})
