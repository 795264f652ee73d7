import { type Component, defineComponent } from '@mycelium/component'
import * as z from 'zod'
import { addPlace, servedWords } from './cli.ts'
import { PLACE_COMMANDS, shownPlace, type ShownPlace } from './commands.ts'

/** Folders and buckets that have the third vote of two machines, in a node. */
export const placesComponent: Component = defineComponent({
  name: 'places',
  needs: ['state'],
  // Another node may ask it to race before there is any record.
  starts: 'always',
  commands: PLACE_COMMANDS,
  cli: addPlace,
  status: {
    fields: { places: z.array(shownPlace).optional() },
    lines: ({ places = [] }: { readonly places?: readonly ShownPlace[] }) =>
      places.map((place) => [
        'place',
        [place.url, ...(place.hasVote ? ['has the vote'] : []), ...servedWords(place)].join(', '),
      ]),
  },
  load: async () => (await import('./running.ts')).createPlaces,
})
