import { expect, it } from 'vitest'
import { loginLines, newVmLines, type NewVmView } from '../../../src/core/describe/vm-lines.ts'

const vm = {
  name: 'cache',
  state: 'running',
  message: 'runs',
  address: '10.78.0.2',
  hosts: ['a'],
  backups: 1,
  protectedBy: [],
}
const linesOf = (
  changes: Partial<NewVmView['vm']> = {},
  { endpoints = ['10.78.0.2:6379'], answers = true }: Partial<NewVmView> = {},
): readonly string[] => newVmLines({ vm: { ...vm, ...changes }, endpoints, answers })

it.each([
  [{}, /^cache runs without a standby, as no other node can be one: no node takes over/],
  [{ backups: 0 }, /^cache runs without a standby: no node takes over/],
  [{ hosts: ['a', 'b'] }, 'cache runs, and its standby is syncing'],
  [{ protectedBy: ['b'] }, 'cache runs, and 1 other node can take over'],
])('describes the failures that a new VM survives: %j', (changes, line) => {
  expect(linesOf(changes)).toEqual([expect.stringMatching(line), 'it answers at 10.78.0.2:6379'])
})

it('explains why nodes cannot be standbys, but only while standbys are missing', () => {
  const unable = [{ node: 'b', why: 'it is an ARM machine' }]
  expect(linesOf({ unable })[1]).toBe('b cannot take it over: it is an ARM machine')
  expect(linesOf({ unable, hosts: ['a', 'c'] })).toHaveLength(2)
})

it('says where a new VM can be reached, as far as that is known', () => {
  const hint = 'its console: mycelium vm console cache'
  expect(linesOf({}, { answers: false })[1]).toBe(
    `it does not answer at 10.78.0.2:6379 yet; ${hint}`,
  )
  const nowhere = { endpoints: [], answers: false }
  expect(linesOf({}, nowhere)[1]).toBe(`its address is 10.78.0.2; ${hint}`)
  expect(linesOf({ unreachable: 'no ports' }, nowhere)[1]).toBe(
    `its address is 10.78.0.2, which is unreachable from here: no ports; ${hint}`,
  )
  expect(linesOf({ address: undefined }, nowhere)[1]).toBe(`it has no network; ${hint}`)
})

it('a VM that does not run says why', () => {
  expect(linesOf({ state: 'stopped', message: 'stopped' })).toEqual([
    'cache: stopped. Its console: mycelium vm console cache',
  ])
})

it('says how to log in to a cloud image', () => {
  const wishes = { sshKeys: ['key'], ports: [{ guest: 80 }, { guest: 22 }] }
  const at = (...endpoints: string[]): NewVmView => ({ vm, endpoints, answers: true })
  expect(loginLines(at('a:8080', 'a:2222'), wishes)[0]).toMatch(/: ssh -p 2222 USER@a$/)
  expect(loginLines(at(), wishes)[0]).toMatch(/: ssh USER@10.78.0.2$/)
  expect(loginLines(at(), {})).toEqual([])
})
