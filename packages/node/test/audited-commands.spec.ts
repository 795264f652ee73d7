/** Checks what the declarations of the built-in commands put into the audit log. */
import type { CommandSpec } from '@mycelium/component'
import { expect, it } from 'vitest'
import { BUILT_IN } from '../src/composition.ts'

/** An entry has at most 16 details, and the caller, the target and the namespace take three. */
const FIELDS_MAX = 13
/** The input fields that say what a command acts on. */
const TARGETS = ['name', 'names', 'node', 'vm', 'id', 'tokenId', 'bridge', 'service', 'window']
const URLS = ['url', 'place']
const SECRET = /^(?:token|login|backup|url)$|pass(?:word|phrase)$|secret/i

const fieldsOf = ({ input }: CommandSpec): string[] =>
  Object.keys(('unwrap' in input ? input.unwrap() : input).shape)

function offenders(isWrong: (spec: CommandSpec, audited: string[]) => boolean): string[] {
  return [...BUILT_IN.commands].flatMap(([name, { spec }]) => {
    const audited = fieldsOf(spec).filter((field) => spec.auditedFields?.includes(field))
    return spec.isAudited && isWrong(spec, audited) ? name : []
  })
}

it('every audited command declares its audited fields', () => {
  expect(offenders(({ auditedFields }) => auditedFields === undefined)).toEqual([])
})

it('the audited fields include what the command acts on', () => {
  const lacksTarget = (spec: CommandSpec, audited: string[]): boolean =>
    fieldsOf(spec).some((field) => TARGETS.includes(field) && !audited.includes(field))
  expect(offenders(lacksTarget)).toEqual([])
})

it('a URL that a command acts on is audited without its login', () => {
  const lacksUrl = (spec: CommandSpec): boolean =>
    fieldsOf(spec).some((field) => URLS.includes(field) && !spec.auditedUrls?.includes(field))
  expect(offenders(lacksUrl)).toEqual([])
})

it('the audited fields fit into an entry, and none may hold a secret', () => {
  expect(offenders((_, audited) => audited.length > FIELDS_MAX)).toEqual([])
  expect(offenders((_, audited) => audited.some((field) => SECRET.test(field)))).toEqual([])
})
