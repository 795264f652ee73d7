import { KnownError } from '@mycelium/interface/errors'

/** The way in which a witness failed the race test. */
export type PlaceFlaw = 'not-shared' | 'two-winners' | 'wrong-content'

const FLAW_DESCRIPTIONS: Readonly<Record<PlaceFlaw, string>> = {
  'not-shared': 'one machine does not see what another has written',
  'two-winners': 'it let two writers create the same name',
  'wrong-content': 'it does not return what the winner of a name wrote',
}

/** The race test shows that a witness cannot break ties between machines. */
export class PlaceUnfitError extends KnownError<typeof PlaceUnfitError> {
  static readonly kind = { name: 'PlaceUnfitError', code: 'ERR_PLACE_UNFIT' } as const
  readonly flaw: PlaceFlaw

  constructor(flaw: PlaceFlaw, options?: ErrorOptions) {
    super(`the witness cannot break ties between machines: ${FLAW_DESCRIPTIONS[flaw]}`, options)
    this.flaw = flaw
  }
}
