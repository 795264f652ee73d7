import { type Component, defineComponent } from '@mycelium/component'
import * as z from 'zod'
import { addPlace, servedWords } from './cli.ts'
import { PLACE_COMMANDS, shownPlace, type ShownPlace } from './commands.ts'

/**
 * The component that manages witnesses: directories and buckets that are the third voter of two
 * machines.
 */
export const placesComponent: Component = defineComponent({
  name: 'places',
  needs: ['state'],
  // Another node may ask this one to test a witness before any record exists.
  starts: 'always',
  commands: PLACE_COMMANDS,
  cli: addPlace,
  status: {
    fields: { places: z.array(shownPlace).optional() },
    lines: ({ places = [] }: { readonly places?: readonly ShownPlace[] }) =>
      places.map((place) => [
        'witness',
        [place.url, ...(place.hasVote ? ['has the vote'] : []), ...servedWords(place)].join(', '),
      ]),
  },
  load: async () => (await import('./running.ts')).createPlaces,
})
