import { expect, test } from 'vitest'
import { VMS_WORDS } from '../../src/component/words.ts'
import { remedyOfVms } from '../../src/remedies.ts'

const errorOf = (code: string, path?: string) => Object.assign(new Error(code), { code, path })

test.each([
  [errorOf('ERR_IMAGES_DAMAGED', '/images/manifest.json'), 'remove this file'],
  [errorOf('ERR_IMAGES_DAMAGED', '/images/files/0f'), 'import it again'],
  [errorOf('ERR_ENDOPHYTE_DISK'), 'move /disks/db away'],
])('the remedy for %s is to %s', (error, words) => {
  expect(remedyOfVms(error as Parameters<typeof remedyOfVms>[0], '/disks/db')).toContain(words)
})

test('each event is rendered as a sentence with its fields', () => {
  const fields = { vm: 'db', image: 'db', address: 'db', why: 'Error: db', step: 'packs' }
  const sentences = Object.values(VMS_WORDS.sentences ?? {}).map((tell) =>
    tell({ ...fields, isEmulated: 'true', reason: 'no KVM' }),
  )
  expect(sentences).toContain('db was taken over here, with its memory')
  for (const sentence of sentences) expect(sentence).not.toMatch(/undefined/)
})
