/** Runs random programs on a `TreeState` and on plain JSON, which must behave alike. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { STATE_BYTES_MAX } from '../../src/constants.ts'
import { TextState, type State } from '../../src/service/state.ts'
import { TreeState } from '../../src/service/tree-state.ts'

type Node = Record<string, unknown>

const KEY = fc.constantFrom<string>('a', 'b', 'é', '0', '1', '2', '10', 'length')
const { json: VALUE } = fc.letrec<{ json: unknown }>((tie) => ({
  json: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, true, 0, -0, 1.5, '', 'é"\ud800'),
    fc.array(tie('json'), { maxLength: 4 }),
    fc.dictionary(KEY, tie('json'), { maxKeys: 4, noNullPrototype: true }),
  ),
}))
const PATH = fc.array(fc.nat(), { maxLength: 3 })
const VERB = fc.constantFrom(
  'set',
  'alias',
  'unset',
  'delete',
  'copy',
  'push',
  'pop',
  'shift',
  'splice',
  'reverse',
  'resize',
)
const STEP = fc.record({
  verb: VERB,
  at: PATH,
  from: PATH,
  key: KEY,
  value: VALUE,
  count: fc.nat(3),
})
type Step = typeof STEP extends fc.Arbitrary<infer Value> ? Value : never

/** Follows a path whose numbers choose among the objects and arrays at each level. */
function find(node: object, [choice, ...rest]: readonly number[]): Node {
  const branches = Object.values(node).filter((item) => item instanceof Object) as object[]
  if (choice === undefined || branches.length === 0) return node as Node
  return find(branches[choice % branches.length]!, rest)
}

function run(root: object, { verb, at, from, key, value, count }: Step): unknown {
  const [node, other] = [find(root, at), find(root, from)]
  const list: unknown[] = Array.isArray(node) ? node : []
  if (node === (list as unknown) && key === 'length') key = String(count)
  const steps = {
    set: () => (node[key] = structuredClone(value)),
    alias: () => (node[key] = other),
    unset: () => (node[key] = undefined),
    delete: () => delete node[key],
    copy: () => (node[key] = { ...other }),
    push: () => list.push(structuredClone(value)),
    pop: () => list.pop(),
    shift: () => list.shift(),
    splice: () => list.splice(count, 1, structuredClone(value), 0),
    reverse: () => list.reverse(),
    resize: () => (list.length = count),
  }
  steps[verb]()
  return [Object.keys(node), key in node, typeof node[key], list.length]
}

/** Returns what the steps saw, and whether the state took their result. */
function edit(state: State, steps: readonly Step[], isCommitted: boolean): unknown {
  const { value, finish } = state.edit()
  const seen = steps.map((step) => run(value, step))
  try {
    const edited = finish()
    if (isCommitted) edited.commit()
    return seen
  } catch (error) {
    return [seen, (error as Error).name]
  }
}

function fits(state: State, sizeBytes: number): boolean {
  const padding = sizeBytes - Buffer.byteLength(state.json) - '"padding":"",'.length
  const { value, finish } = state.edit()
  Object.assign(value, { padding: 'x'.repeat(padding + Number(state.json === '{}')) })
  try {
    return Boolean(finish())
  } catch {
    return false
  }
}

const EDITS = fc.array(fc.tuple(fc.array(STEP, { maxLength: 6 }), fc.boolean()), { minLength: 4 })
const INITIAL = fc.dictionary(KEY, VALUE, { minKeys: 2 }).map((value) => JSON.stringify(value))

test('a tree has the contents of plain JSON, and a hash that depends only on them', async () => {
  const property = fc.property(INITIAL, EDITS, (initial, edits) => {
    const [tree, text] = [new TreeState(initial), new TextState(initial)]
    for (const [steps, isCommitted] of edits) {
      const [frozen, json, hash] = [tree.frozen, tree.json, tree.hash]
      expect(edit(tree, steps, isCommitted)).toEqual(edit(text, steps, isCommitted))
      expect([tree.json, JSON.stringify(frozen)]).toEqual([text.json, json])
      expect(tree.hash).toBe(new TreeState(text.json).hash)
      if (tree.hash === hash) expect(tree.frozen).toEqual(frozen)
    }
  })
  await fc.assert(property, { numRuns: 300 })
})

test('a tree knows its size as JSON to the byte', async () => {
  const property = fc.property(INITIAL, EDITS, (initial, edits) => {
    const tree = new TreeState(initial)
    for (const [steps] of edits) edit(tree, steps, true)
    expect([fits(tree, STATE_BYTES_MAX), fits(tree, STATE_BYTES_MAX + 1)]).toEqual([true, false])
  })
  await fc.assert(property, { numRuns: 10 })
})
