import { ConflictError, type RunningComponent } from '@mycelium/component'
import { signalOnly } from '@mycelium/interface/arguments'
import type * as Changes from './handlers.ts'
import type { PLACE_COMMANDS } from './commands.ts'
import type { WitnessContext } from './context.ts'
import { describeWitnesses } from './describe.ts'
import { RACE_CALLS } from './peer-rpc.ts'
import { WitnessReconciler } from './reconciler.ts'
import type { Races } from './races.ts'

/**
 * Creates the witness component. A node without witnesses never loads the code that accesses them.
 */
export function createWitnesses(context: WitnessContext): RunningComponent<typeof PLACE_COMMANDS> {
  const follower = new WitnessReconciler(context)
  let loaded: Promise<Races> | undefined
  const races = (): Promise<Races> =>
    (loaded ??= import('./races.ts').then(({ Races }) => new Races(context)))
  const served = RACE_CALLS.serve(context, async (asked) => (await races()).answer(asked))
  const change = async <T>(make: (changes: typeof Changes) => Promise<T>) => {
    const changes = await import('./handlers.ts')
    return await context.askState(async () => {
      await follower.refresh()
      const result = await make(changes)
      await follower.refresh()
      return result
    })
  }
  return {
    start: () => follower.start(),
    handlers: {
      'place.add': async (input, options) => {
        const deps = { ...context, races: await races() }
        const { id, ...proof } = await change(({ addWitness }) =>
          addWitness(deps, input, signalOnly(options)),
        )
        const place = describeWitnesses(context).find((one) => one.id === id)
        if (place === undefined) throw new ConflictError('the witnesses were changed concurrently')
        return { place, ...proof }
      },
      'place.list': () => ({ places: describeWitnesses(context) }),
      'place.remove': async ({ place }, options) => ({
        place: await change(({ removeWitness }) =>
          removeWitness(context, place, signalOnly(options)),
        ),
      }),
    },
    status: () => {
      const places = describeWitnesses(context)
      return { fields: places.length > 0 ? { places } : {} }
    },
    [Symbol.asyncDispose]: async () => {
      served[Symbol.dispose]()
      await (await loaded)?.[Symbol.asyncDispose]()
      await follower[Symbol.asyncDispose]()
    },
  }
}
