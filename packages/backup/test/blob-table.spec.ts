import { hash } from 'node:crypto'
import { expect, it } from 'vitest'
import { BlobTable } from '../src/blob-table.ts'

it('finds every blob after it has grown, also among ids that begin alike', () => {
  const table = new BlobTable()
  const idOf = (at: number): Buffer => hash('sha256', `${at}`, 'buffer').fill(at % 3, 0, 4)
  const placeOf = (at: number) => ({
    pack: `${at >> 4}`,
    offset: at,
    length: 1,
    uncompressedLength: 2,
  })
  for (let at = 0; at < 300; at++) expect(table.add(idOf(at), placeOf(at))).toBe(at)
  for (let at = 0; at < 300; at++) {
    expect(table.add(idOf(at), placeOf(0))).toBe(at)
    expect([table.idOf(at), table.locationOf(at)]).toEqual([idOf(at), placeOf(at)])
  }
  expect(table.find(idOf(300))).toBeUndefined()
})
