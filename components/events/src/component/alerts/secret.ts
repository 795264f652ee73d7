import { SharedSecret } from '@mycelium/component/records'
import { RECEIVERS_PREFIX } from '../../constants.ts'

interface Sealed {
  readonly id: string
  readonly name: string
}

/** The `Target` of a receiver as JSON, which has its URL and its login. */
export const TARGET_SECRET: SharedSecret<Sealed> = new SharedSecret({
  records: RECEIVERS_PREFIX,
  field: 'sealed',
  purposeOf: ({ id }) => `alert receiver ${id}`,
  nameOf: ({ name }) => name,
  owner: 'the receiver',
  contents: {
    'alert-receiver': {
      title: 'the URL or login of a receiver of alerts',
      fix: 'change it at its service, run mycelium alert remove NAME, and add it again',
    },
  },
})
