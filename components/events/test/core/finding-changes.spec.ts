import type { StatusWarning } from '@mycelium/component/core'
import { expect, it } from 'vitest'
import { FindingChanges } from '../../src/core/finding-changes.ts'

const late = (subject: string, hours = 31): StatusWarning => ({
  ...{ name: 'backup-late', subject, fix: 'run it' },
  message: `${subject} was last backed up ${hours} hours ago`,
})

function eventsOf(...steps: StatusWarning[][]): string[][] {
  const changes = new FindingChanges()
  return steps.map((all) => changes.step(all, 'ann').map((one) => `${one.type}: ${one.message}`))
}

it('reports each finding once when it begins and ends, even if its message changes', () => {
  const both = [late('web', 32), late('db')]
  expect(eventsOf([late('web')], [late('web')], both, both, [late('db')], [late('db')])).toEqual([
    [],
    ['finding.begun: web was last backed up 31 hours ago.'],
    [],
    ['finding.begun: db was last backed up 31 hours ago.'],
    [],
    ['finding.ended: A problem is over. It was: web was last backed up 31 hours ago.'],
  ])
})

it('ignores a short finding, and a short break in a long one', () => {
  const web = [late('web')]
  expect(eventsOf(web, [], web, []).flat()).toEqual([])
  expect(eventsOf(web, web, [], web, web).flat()).toHaveLength(1)
})

it('leaves out advice and the faults of machines', () => {
  const others = [
    { ...late('web'), isAdvice: true },
    { ...late('db'), node: 'bob' },
  ]
  expect(eventsOf(others, others).flat()).toEqual([])
})
