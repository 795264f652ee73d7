/** Tests the verification of exported evidence files. */
import { createCrypto } from '@mycelium/identity'
import { expect, it } from 'vitest'
import { checkEvidenceFile, evidenceFileOf } from '../../src/component/evidence-file.ts'
import { VOTE } from '../../src/core/certificate.ts'
import { votesEvidenceOf } from '../../src/core/evidence.ts'
import { sign } from '../../src/core/signed.ts'
import { checkLineage, foundLog } from '../../src/documents.ts'
import { Group } from '../group-kit.ts'
import { authorOf, seatOf } from './network-kit.ts'

const liar = authorOf()
const lineage = { genesis: foundLog({ name: 'garden', founders: [seatOf(liar)] }), changes: [] }
const { log } = checkLineage(lineage)

function fileBy({ signer } = liar): string {
  const vote = (value: string) =>
    sign({ ...liar, signer }, VOTE, {
      log,
      height: 1,
      view: 1,
      kind: 'notarize',
      value: value.repeat(64),
    })
  return evidenceFileOf({
    lineage,
    evidence: votesEvidenceOf(createCrypto(), vote('a'), vote('b')),
  })
}
const text = fileBy()

it.each([
  ['as it is written', text],
  ['by Notepad', `\ufeff${text.replaceAll('\n', '\r\n')}\r\n`],
  ['by PowerShell', Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['in a mail', `Look:\n\n${text.replace(/^/gm, '> ')}\n\nRegards`],
  ['in one line', text.replaceAll('\n', ' ')],
  ['from -o json', JSON.stringify({ log, text })],
])('reads a file saved %s', (_, file) => {
  const verdict = checkEvidenceFile(Buffer.from(file), log.toUpperCase())
  expect(verdict).toMatchObject({ against: [liar.node], network: 'garden', log })
})

it.each([
  ['has no evidence', '', log],
  ['is cut off', text.slice(0, 200), log],
  ['several pieces', text + text, log],
  ['proves nothing: it was changed', text.split('\n').toSpliced(2, 1).join('\n'), log],
  ['has not signed both', fileBy(authorOf()), log],
  ['from another log', text, '0'.repeat(64)],
  ['64 hexadecimal digits', text, ''],
])('refuses with "%s"', (why, file, expected) => {
  expect(() => checkEvidenceFile(Buffer.from(file), expected)).toThrow(why)
})

it("accepts a log's verdict against a result only if the caller specifies that log", async () => {
  const group = await new Group(1, 1).start()
  const [forger, honest] = [group.at(0), group.node(1)]
  group.machines[0]!.output = 2
  const task = { program: 'p', input: Uint8Array.of(1) }
  const right = await group.run(forger.verify(task, { peers: [honest], liarsMax: 0 }))
  const final = await group.run(forger.verifyFinally(task))
  const evidence = { type: 'result', pair: [right.certificate, final.certificate] } as const
  const file = Buffer.from(evidenceFileOf({ lineage: forger.lineage(), evidence }))
  expect(checkEvidenceFile(file, forger.status.log).against).toEqual([honest])
  expect(() => checkEvidenceFile(file)).toThrow('anybody can found')
  expect(checkEvidenceFile(Buffer.from(text)).against).toEqual([liar.node])
})
