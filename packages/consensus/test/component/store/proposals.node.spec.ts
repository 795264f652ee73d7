/** Tests the on-disk store of proposals. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { ProposalStore, type Item } from '../../../src/component/store/proposals.ts'
import { PROPOSAL_BODY, PROPOSALS_MAX } from '../../../src/component/proposal.ts'
import { sign } from '../../../src/core/signed.ts'
import { authorOf } from '../network-kit.ts'

const idOf = (index: number): string => String(index).padStart(64, '0')

function itemOfAnother(): Item {
  const motion = { type: 'policy', name: 'tasks.liars', value: '1' } as const
  const body = { log: idOf(0), nonce: new Uint8Array(16), expiresAt: 0, motion }
  return { proposal: sign(authorOf(), PROPOSAL_BODY, body), isApproved: undefined }
}

it('limits proposals per proposer, persists votes, and drops a corrupt file', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'docket-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [proposalStore, item] = [new ProposalStore(folder), itemOfAnother()]
  for (let index = 0; index <= PROPOSALS_MAX; index++) {
    expect(await proposalStore.add(idOf(index), item)).toBe(index < PROPOSALS_MAX)
  }
  expect(await proposalStore.add(idOf(PROPOSALS_MAX), itemOfAnother())).toBe(true)
  await proposalStore.setVote(idOf(1), () => false)
  writeFileSync(join(folder, idOf(0)), '')
  const next = new ProposalStore(folder)
  await next.load()
  expect(next.items.size).toBe(PROPOSALS_MAX)
  expect(next.items.get(idOf(1))?.isApproved).toBe(false)
})
