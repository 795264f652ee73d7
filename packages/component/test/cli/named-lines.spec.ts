import { expect, it } from 'vitest'
import { namedLines } from '../../src/cli/named-lines.ts'
import { renderTable } from '../../src/cli/table.ts'

const ID = '12D3KooWCw3DKrJ24qA1mK5CzNvu9eRiGyddxiS338uTArUcM9Fs'
const UNNAMED = '12D3KooWAviiJpLS6gLokqc4Risigy1QTX8d9f1dn13uAFX53tmD'

it.each(['pi', 'p'.repeat(63)])('a table looks as if it had been made with the name %s', (name) => {
  const linesOf = (node: string, other: string): string[] => [
    `${node} leads`,
    ...renderTable(
      ['NAME', 'USED ON', 'ID', 'MESSAGE'],
      [
        ['🍄 cap', `${node}, ${node}`, ID, `two  spaces on ${node}`],
        ['', other, '', ''],
        ['stem', '', '', 'ends here'],
      ],
    ),
    `a note about ${node} follows the table at once, and is no row of it`,
    'short note',
  ]
  const names = new Map([[ID, name]])
  expect(namedLines(linesOf(ID, ID), names)).toEqual(linesOf(name, name))
  expect(namedLines(linesOf(ID, UNNAMED), names)).toEqual(linesOf(name, UNNAMED))
})
