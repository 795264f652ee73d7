import { type Component, defineComponent } from '@mycelium/component'
import * as z from 'zod'
import { PRIMARY_SERVICE } from '../state/service.ts'
import { addWitness, describeServer } from './cli.ts'
import { PLACE_COMMANDS, witnessView, type WitnessView } from './commands.ts'
import { WITNESSES_PREFIX } from '../witness-records/constants.ts'

/**
 * The component that manages witnesses: directories and buckets that are the third voter of two
 * machines.
 */
export const placesComponent: Component = defineComponent({
  name: 'places',
  needs: [PRIMARY_SERVICE],
  // Another node may ask this one to test a witness before any record exists.
  starts: 'always',
  commands: PLACE_COMMANDS,
  cli: addWitness,
  status: {
    fields: { places: z.array(witnessView).optional() },
    lines: ({ places = [] }: { readonly places?: readonly WitnessView[] }) =>
      places.map((place) => [
        'witness',
        [place.url, ...(place.hasVote ? ['has the vote'] : []), ...describeServer(place)].join(
          ', ',
        ),
      ]),
  },
  secretRecords: [WITNESSES_PREFIX],
  loadSecret: async () => (await import('../witness-records/secret.ts')).WITNESS_LOGIN,
  loadPeers: async () => [(await import('./peer-rpc.ts')).RACE_CALLS],
  load: async () => (await import('./running.ts')).createWitnesses,
})
