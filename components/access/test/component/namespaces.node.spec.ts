import { defineComponent, type StateService } from '@mycelium/component'
import { NamedStore, NamespacedRecords, type NamespacedSpec } from '@mycelium/component/records'
import { expect, it } from 'vitest'
import * as z from 'zod'
import { accessComponent } from '../../src/component/component.ts'
import { accessWith, callerAt, callWith, FORBIDDEN, openAccess } from './access-kit.ts'

const schema = z.object({ namespace: z.string() })
type Thing = z.output<typeof schema>

const declare = (kind: string, more: Partial<NamespacedSpec<Thing>>) =>
  new NamespacedRecords<Thing>({
    records: `placement/${kind}/`,
    schema,
    referencesOf: ({ namespace }) => [{ namespace, message: `it has ${kind}`, fix: 'remove them' }],
    ...more,
  })
const KINDS = {
  boxes: declare('boxes', {
    isTarget: true,
    usageOf: () => ({ memoryMebibytes: 64, diskMebibytes: 5, projects: 1 }),
  }),
  crates: declare('crates', { isTarget: true }),
  notes: declare('notes', { without: () => undefined }),
}
const ON_TARGET = { role: 'admin', on: { field: 'name', creates: true } } as const
const [SHOP, BLOG] = [{ name: 'shop' }, { name: 'blog' }]

async function open(access = accessComponent) {
  const owners = Object.entries(KINDS).map(([name, kind]) =>
    defineComponent({ name, loadNamespaced: async () => kind }),
  )
  const opened = await openAccess(['full', 'full'], { components: [...owners, access] })
  const context = await opened.two.contextWith<StateService>(['state'])
  const storeOf = (kind: keyof typeof KINDS) =>
    new NamedStore<Thing>(context, KINDS[kind].spec.records, schema, KINDS[kind].guarded(context))
  const put = (kind: keyof typeof KINDS, name: string, namespace?: string) =>
    storeOf(kind).replace(name, () => (namespace ? { namespace } : undefined), {})
  /** Writes a record as a release does that knows no guard, or another format. */
  const putRaw = (key: string, value: unknown) =>
    new NamedStore(context, 'placement/', z.unknown()).replace(key, () => value, {})
  return { ...opened, storeOf, put, putRaw }
}

it('a removal names a referrer, and deletes what is part of the namespace', async () => {
  const { one, put, storeOf } = await open()
  for (const input of [SHOP, BLOG]) await one.call('namespace.create', input)
  await Promise.all([put('boxes', 'a', 'shop'), put('boxes', 'b', 'shop')])
  await Promise.all([put('notes', 'a', 'shop'), put('notes', 'b', 'blog')])
  expect(await one.call('namespace.list')).toMatchObject({
    namespaces: [
      { name: 'default' },
      { name: 'blog', usage: { projects: 0 } },
      { name: 'shop', usage: { memoryMebibytes: 128, diskMebibytes: 10, projects: 2 } },
    ],
  })
  await expect(one.call('namespace.remove', SHOP)).rejects.toThrow('it has boxes. To do: remove')
  expect(await storeOf('notes').list({})).toHaveLength(2)
  await Promise.all([put('boxes', 'a'), put('boxes', 'b')])
  await one.call('namespace.remove', SHOP)
  expect(await storeOf('notes').list({})).toEqual([{ namespace: 'blog' }])
  await expect(put('notes', 'a', 'shop')).rejects.toThrow('there is no namespace shop')
})

it.each(['record', 'person'])(
  'a %s that comes after the check prevents the removal',
  async (late) => {
    let beforeWrite: (() => Promise<unknown>) | undefined
    const { one, two, put, issue } = await open(
      accessWith(({ state }) => ({
        state: new Proxy(state, {
          get: (target, key: 'transact') =>
            key === 'transact' && beforeWrite
              ? async (...args: Parameters<typeof state.transact>) => {
                  const run = beforeWrite
                  beforeWrite = undefined
                  await run?.()
                  return await target.transact(...args)
                }
              : target[key].bind(target),
        }),
      })),
    )
    await one.call('namespace.create', SHOP)
    beforeWrite = () =>
      late === 'record'
        ? put('boxes', 'a', 'shop')
        : issue(two.call('person.add', { name: 'ann', grants: ['shop=read'] }))
    await expect(one.call('namespace.remove', SHOP)).rejects.toThrow(/has boxes|ann still has/)
  },
)

it('a new namespace inherits nothing that an earlier release has left', async () => {
  const { one, put, putRaw, storeOf } = await open()
  for (const key of ['boxes/a', 'notes/a']) await putRaw(key, { namespace: 'shop' })
  await expect(one.call('namespace.create', SHOP)).rejects.toThrow('it has boxes')
  await put('boxes', 'a')
  await one.call('namespace.create', SHOP)
  expect(await storeOf('notes').list({})).toEqual([])
})

it('a key keeps a namespace only until it expires', async () => {
  const { clock, one, issue } = await open()
  await one.call('namespace.create', SHOP)
  await issue(one.call('key.create', { name: 'ci', grants: ['shop=read'], ttlSeconds: 60 }))
  await expect(one.call('namespace.remove', SHOP)).rejects.toThrow('mycelium key remove ci')
  await clock.advance(60_000)
  await one.call('namespace.remove', SHOP)
})

it('a caller needs its role in every namespace that has a target of the name', async () => {
  const { one, put, logIn } = await open()
  for (const input of [SHOP, BLOG]) await one.call('namespace.create', input)
  const caller = await callerAt(one, await logIn('ann', 'shop=admin'))
  await Promise.all([put('boxes', 'own', 'shop'), put('boxes', 'both', 'blog')])
  await Promise.all([put('crates', 'both', 'shop'), put('notes', 'own', 'blog')])
  using admission = await caller.admit(ON_TARGET, { name: 'own' })
  expect(admission.actor).toMatchObject({ target: 'own', namespace: 'shop' })
  await expect(caller.admit(ON_TARGET, { name: 'both' })).rejects.toMatchObject(FORBIDDEN)
})

it('an unreadable record is neither a free name nor absent from a namespace', async () => {
  const { one, putRaw, logIn } = await open()
  await one.call('namespace.create', SHOP)
  const caller = await callerAt(one, await logIn('ann', 'default=admin'))
  await putRaw('boxes/a', { namespaces: ['shop'] })
  await expect(caller.admit(ON_TARGET, { name: 'a' })).rejects.toThrow('of a later version')
  await expect(one.call('namespace.remove', SHOP)).rejects.toThrow('of a later version')
})

it('a node without the declarations admits no command with a target', async () => {
  const { one, logIn } = await open(accessWith(() => ({ declaredNamespaced: undefined })))
  const secret = await logIn('ann', 'default=admin')
  await callWith(one, secret, 'access.whoami')
  const admitting = (await callerAt(one, secret)).admit(ON_TARGET, { name: 'a' })
  await expect(admitting).rejects.toThrow('cannot look into namespaces')
})
