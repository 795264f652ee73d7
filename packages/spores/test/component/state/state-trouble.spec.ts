/** Tests the explanation that users get when the shared state is unavailable. */
import {
  KeyValueOutcomeUnknownError,
  KeyValueUnavailableError,
  type NodeId,
} from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import { askState, explained } from '../../../src/component/state/state-trouble.ts'

const noMajority = { phase: 'member', message: 'no leader: 2 of 3 needed' } as const
const leader = '12D3KooWCw3DKrJ24qA1mK5CzNvu9eRiGyddxiS338uTArUcM9Fs' as NodeId

describe('the error message when the shared state is unavailable', () => {
  it.each([
    [new KeyValueUnavailableError('no answer in 10000 ms'), /^the state is unavailable: no leader/],
    [
      new KeyValueOutcomeUnknownError('no answer in 10000 ms'),
      /^the outcome is unknown: no leader/,
    ],
  ])('without a majority, says how many are needed and what to do (%o)', (error, message) => {
    const told = explained(error, noMajority) as typeof error
    expect(told.message).toMatch(message)
    expect(told.message).toMatch(/: 2 of 3 needed\. To do: start the other .* restore --from-disk$/)
    expect(told.code).toBe(error.code)
    expect(told.cause).toBe(error)
  })

  it('suggests no restore if the witness or the other machine only has to return', () => {
    const pair = { mayDie: [], limit: { why: 'place-away', unreachable: leader } } as const
    const told = explained(new KeyValueUnavailableError('late'), { ...noMajority, pair }) as Error
    expect(told.message).toMatch(/To do: bring back the other machine or the witness$/)
  })

  it('suggests no restore if the disk of the last machine hangs', () => {
    const pair = { mayDie: [], limit: { why: 'disk-stuck', unreachable: leader } } as const
    const told = explained(new KeyValueUnavailableError('late'), { ...noMajority, pair }) as Error
    expect(told.message).toMatch(/To do: make that disk work again$/)
  })

  it('suggests no restore on a node that has been revoked', async () => {
    const node = { primary: { status: () => noMajority as never }, isRevoked: () => true }
    await expect(
      askState(node, () => Promise.reject(new KeyValueUnavailableError('late'))),
    ).rejects.toThrow(/removed from the network\. To do: stop its daemon, and ask a member$/)
  })

  it('is unchanged if there is a leader, if this node is a client, or for other errors', () => {
    const error = new KeyValueUnavailableError('too much waits')
    expect(explained(error, { ...noMajority, leader })).toBe(error)
    expect(explained(error, { ...noMajority, phase: 'client' })).toBe(error)
    const other = new RangeError('limit')
    expect(explained(other, noMajority)).toBe(other)
  })
})
