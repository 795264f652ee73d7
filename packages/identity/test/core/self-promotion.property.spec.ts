/** A light node measures and promotes itself, so nothing that it signs may give it authority. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { certificateOf, NOW, sealedCertificate } from '../kit/documents.ts'
import { a, b, c, fact, g1, paper, stateOf } from '../kit/paper-state.ts'

const light = fc.constantFrom(a, b, c)
const signers = fc.uniqueArray(light, { minLength: 1 })
const nodeType = fc.constantFrom('sclerotium-dedicated', 'sclerotium-dynamic', 'rhizomorph')

it('light nodes cannot make an authority or a certificate, alone or together', async () => {
  const claims = fc.array(fc.record({ signers, subject: light, nodeType }), { maxLength: 4 })
  await fc.assert(
    fc.property(claims, (all) => {
      const state = stateOf(paper)
      for (const { signers, subject, nodeType } of all) {
        const [issuer = a, ...coSigners] = signers
        const node = subject.publicKey
        const number = state.lastNumberOf(issuer.publicKey) + 1
        const statement = { kind: 'authority-added', node } as const
        state.add(fact({ issuer, coSigners, number, statement }), NOW)
        expect(state.authorities).toEqual([g1.publicKey])

        const certificate = certificateOf(paper.id, node, { nodeType })
        const verdictOf = (by: typeof signers) =>
          state.checkCertificate(sealedCertificate(certificate, by), node, NOW)
        expect(verdictOf(signers)).toHaveProperty('refused')
        expect(verdictOf([g1])).toHaveProperty('certificate')
      }
    }),
    { numRuns: 30 },
  )
})
