import { expect, it } from 'vitest'
import { pageAdvice } from '../../../src/core/health/host-pages.ts'

const namesOf = (kibibytes: number, sharedHugePages: string): string[] =>
  pageAdvice({ mappings: `KernelPageSize:        ${kibibytes} kB`, sharedHugePages }).map(
    ({ name }) => name,
  )

it('advises against pages that are larger than those of a guest', () => {
  expect(namesOf(4, 'always within_size advise [never] deny force\n')).toEqual([])
  expect(namesOf(4, 'always within_size [advise] never deny force\n')).toEqual([
    'shared-huge-pages',
  ])
  expect(namesOf(16, '')).toEqual(['large-pages'])
  expect(pageAdvice({ mappings: '', sharedHugePages: '' })).toEqual([])
})
