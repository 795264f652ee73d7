import { describe, expect, it } from 'vitest'
import { composeScript, parseComposeScript } from '../../../src/core/apply/guest-scripts.ts'
import type { ComposeService, ProjectSource } from '../../../src/core/model/project-source.ts'
import { type PasswordHistory, settlePasswords } from '../../../src/core/apply/settle-passwords.ts'
import { sourceOf } from '../../engine/engine-kit.ts'

type Services = Readonly<Record<string, ComposeService>>

const db = (environment: Record<string, string>): Services => ({ db: { environment } })
const wanting = (services: Services, ...names: string[]): ProjectSource =>
  sourceOf(services, { passwords: names.map((name) => ({ name, form: 'hex', length: 8 })) })

/** By default, the history is that of an older release, which records no given password. */
function after(services: Services, rest: Partial<PasswordHistory> = {}): PasswordHistory {
  const { passwords = {} } = rest
  const applied = { model: sourceOf(services).model, environment: passwords }
  return { passwords, applied, ...rest }
}
const RECORDED = { passwords: { A_PW: 'old' }, givenNames: ['A_PW'] }

describe('a password that is not set', () => {
  it.each<[string, Services, Services]>([
    ['a setting', db({ P: 'o$$l d' }), db({ P: '${A_PW}' })],
    ['a URL', db({ P: 'x://u:o$$l d@host' }), db({ P: 'x://u:${A_PW}@${MYCELIUM_HOST}' })],
    ['a command', { db: { command: ['-p', 'o$$l d'] } }, { db: { command: ['-p', '${A_PW}'] } }],
    ['a renamed service', db({ P: 'o$$l d' }), { sql: { environment: { P: '${A_PW}' } } }],
  ])('keeps the value that an older release wrote into %s', (_, before, now) => {
    expect(settlePasswords(wanting(now, 'A_PW'), after(before))).toMatchObject({
      passwords: { A_PW: 'o$l d' },
      givenNames: ['A_PW'],
      toGenerate: [],
      changes: [],
    })
  })

  it('keeps the value of a secret', () => {
    const model = { services: {}, secrets: { key: { environment: 'A_PW' } } }
    const source = { ...wanting({}, 'A_PW'), model }
    const history = { passwords: {}, applied: { model, environment: { A_PW: 'old' } } }
    expect(settlePasswords(source, history).source.environment).toEqual({ A_PW: 'old' })
  })

  it('is substituted like a supplied one, except in an escaped variable', () => {
    const source = wanting(db({ P: '${A_PW}', Q: '$${A_PW}' }), 'A_PW')
    const { model } = settlePasswords(
      source,
      after({}, { ...RECORDED, passwords: { A_PW: '$&' } }),
    ).source
    expect(model.services['db']?.environment).toEqual({ P: '$$&', Q: '$${A_PW}' })
  })

  it('keeps the deployed value if an older release changed it after it was recorded', () => {
    const source = wanting(db({ P: '${A_PW}' }), 'A_PW')
    const history = after(db({ P: 'newer' }), { passwords: { A_PW: 'generated' } })
    expect(settlePasswords(source, history).passwords).toEqual({ A_PW: 'newer' })
  })

  it('stays a variable if it was generated, even where it replaces another', () => {
    const passwords = { A_PW: 'a', B_PW: 'b' }
    const source = wanting(db({ P: '${A_PW}' }), 'A_PW')
    for (const P of ['${A_PW}', '${B_PW}']) {
      const settled = settlePasswords(source, after(db({ P }), { passwords }))
      expect(settled).toMatchObject({ source, passwords, toGenerate: [], kept: [] })
    }
  })

  it.each<[string, PasswordHistory]>([
    ['a new project', { passwords: {}, applied: undefined }],
    ['a new setting', after(db({ OTHER: 'x' }))],
    ['a changed text, where all passwords are recorded', after(db({ P: 'x://h' }), RECORDED)],
  ])('is generated for %s', (_, history) => {
    expect(settlePasswords(wanting(db({ P: 'x://${B_PW}@h' }), 'B_PW'), history)).toMatchObject({
      toGenerate: [{ name: 'B_PW' }],
      changes: ['password B_PW: generated, and kept in the guest'],
    })
  })

  it.each<[string, Services, Services]>([
    ['an empty value', db({ P: '' }), db({ P: '${A_PW}' })],
    ['different values', db({ P: 'one', Q: 'two' }), db({ P: '${A_PW}', Q: '${A_PW}' })],
    ['may have given', db({ P: 'x://one@a' }), db({ P: 'x://${A_PW}@b' })],
    ['may have given', db({ P: 'one:two:three' }), db({ P: '${A_PW}:${B_PW}' })],
    ['may have given', { db: { command: ['-a', 'one'] } }, { db: { command: ['-p', '${A_PW}'] } }],
  ])('is rejected with an error that names it: %s', (why, before, now) => {
    const settle = (): unknown => settlePasswords(wanting(now, 'A_PW'), after(before))
    expect(settle).toThrow(new RegExp(`^A_PW is not set, but .*${why}.* To do: set it in .env`))
    expect(settle).not.toThrow(/one|two/)
  })

  it('is rejected if a supplied value would become a default or empty, unless cleared', () => {
    const source = sourceOf(db({ P: 'default' }), { unsetPasswords: ['A_PW', 'B_PW'] })
    expect(() => settlePasswords(source, after({}, RECORDED))).toThrow(/^A_PW is not set/)
    const emptied = after({}, { ...RECORDED, passwords: { A_PW: '' } })
    expect(settlePasswords(source, emptied).changes).toEqual([])
  })
})

describe('an existing project keeps', () => {
  const using = db({ P: '${A_PW}' })
  const outside = sourceOf(using, { outsidePasswords: ['A_PW'] })
  const valueOf = (source: ProjectSource, history: PasswordHistory): unknown =>
    settlePasswords(source, history).source.model.services['db']?.environment?.['P']

  it('the value of an outside password, which is empty in a new project', () => {
    expect(valueOf(outside, after(using, { passwords: { A_PW: 'made' } }))).toBe('${A_PW}')
    expect(valueOf(outside, after(db({ P: 'given' })))).toBe('given')
    expect(valueOf(outside, after(db({ P: '' })))).toBe('')
    const fresh = { passwords: {}, applied: undefined }
    expect(valueOf(outside, fresh)).toBe('')
    expect(settlePasswords(outside, fresh)).toMatchObject({ toGenerate: [], givenNames: [] })
  })

  it('an empty key that an older release did not generate, in later deploys too', () => {
    const passwords = [{ name: 'A_PW', form: 'hex', length: 8, mayStayEmpty: true }] as const
    const source = sourceOf(using, { passwords })
    const first = settlePasswords(source, after(db({ P: '' })))
    expect(first).toMatchObject({ toGenerate: [], kept: [expect.stringContaining('stays empty')] })
    expect(valueOf(source, after(first.source.model.services, first))).toBe('')
  })

  it('a generated value, by refusing a deploy that would drop it', () => {
    const source = sourceOf(db({ P: '' }), { unsetPasswords: ['A_PW'] })
    expect(() => settlePasswords(source, after(using, { passwords: { A_PW: 'made' } }))).toThrow(
      /^A_PW is not set, but an earlier deploy generated a value/,
    )
  })
})

describe('a change', () => {
  const namesOf = (source: ProjectSource, history: PasswordHistory): unknown[] =>
    settlePasswords(source, history).changes.map((line) => line.split(';')[0])

  it.each([RECORDED, {}])('of a supplied password is reported once, with record %j', (record) => {
    const given = (A_PW: string): ProjectSource =>
      sourceOf(db({ DB_PASSWORD: A_PW }), { givenPasswords: { A_PW } })
    const history = after(db({ DB_PASSWORD: 'old' }), record)
    expect(namesOf(given('old'), history)).toEqual([])
    expect(namesOf(given('new'), history)).toEqual(['password A_PW: changed'])
  })

  it('is reported for a variable that returns with a different value', () => {
    const source = sourceOf(db({ P: 'new' }), { givenPasswords: { A_PW: 'new' } })
    expect(namesOf(source, after({}, RECORDED))).toEqual(['password A_PW: changed'])
  })

  it('is reported for a setting without a variable, such as one from an env_file', () => {
    const history = after(db({ DB_PASSWORD: 'old', API_KEY: 'old', MODE: 'old', X_SALT: 'same' }))
    expect(namesOf(sourceOf(db({ DB_PASSWORD: 'new', X_SALT: 'same' })), history)).toEqual([
      'password DB_PASSWORD of db: changed',
      'password API_KEY of db: removed',
    ])
  })
})

it("the model and variables can be parsed back from the guest's compose script", () => {
  const { model } = sourceOf(db({ P: "it's\nexec \u2028" }))
  const environment = { A: "'B=c'\nexec x", B: '', C: "''=" }
  const parsed = parseComposeScript(`${composeScript('shop', model, environment)}\n`)
  expect(parsed.environment).toMatchObject(environment)
  expect(JSON.parse(parsed.modelText)).toEqual(model)
})
