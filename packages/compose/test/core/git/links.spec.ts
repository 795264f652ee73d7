import { expect, it } from 'vitest'
import { leadsOutside } from '../../../src/core/git/links.ts'

it('finds the links that leave the tree at any step', () => {
  const inside = { 'a/up': '..', 'a/file': '../b/./c', via: 'a/up/a', dangling: 'absent' }
  const outside = {
    absolute: '/srv',
    above: '../x',
    back: '../repository/a',
    // Without following `a/up`, this would be `a`.
    hidden: 'a/up/..',
    through: 'absolute/x',
    loop: 'loop',
  }
  const links = new Map(Object.entries({ ...inside, ...outside }))
  expect([...links.keys()].filter((path) => leadsOutside(path, links))).toEqual(
    Object.keys(outside),
  )
})
