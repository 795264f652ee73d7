import { expect, it } from 'vitest'
import { outlineEnvFile } from '../../../src/core/model/variables.ts'

it('reads an env file with values that span lines', () => {
  const text = "# it's\n\nexport A = \"1\nB=2\" # no\nC: '$D\n'\nE=3 # three\nF"
  expect(
    outlineEnvFile(text, '.env', '.env').map(({ line, path, value }) => [line, path[1], value]),
  ).toEqual([
    [3, 'A', '1\nB=2'],
    [5, 'C', '$$D\n'],
    [7, 'E', '3'],
  ])
})
