import { expect, it } from 'vitest'
import { targetAmong } from '../../../src/component/cli/exec-target.ts'

it('takes the first word as the service if it names one, or if none is known', () => {
  for (const services of [['web', 'db'], ['db'], []])
    expect(targetAmong(services, ['db', 'ls'])).toEqual({ service: 'db', command: ['ls'] })
})

it('takes the only service, also if it has several containers', () => {
  expect(targetAmong(['web', 'web'], ['ls'])).toEqual({ service: 'web', command: ['ls'] })
})

it('does not guess among several services, or without any', () => {
  expect(() => targetAmong(['web', 'db'], ['ls', '-l'])).toThrow(/command, one of web, db$/)
  expect(() => targetAmong([], ['ls'])).toThrow(/give the service before the command$/)
})
