import type { ComplianceCase } from '../base.ts'
import { messageCases } from './message-transport-cases-messages.ts'
import { requestCases } from './message-transport-cases-requests.ts'
import type { MessageTransportSetup } from './message-transport-setup.ts'

/** The compliance suite for {@link MessageTransport}. Every implementation runs it. */
export const messageTransportCases: readonly ComplianceCase<MessageTransportSetup>[] = [
  ...messageCases,
  ...requestCases,
]
