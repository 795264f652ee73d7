import { messageWithRemedy } from '@mycelium/component/host'
import { BUILT_IN, type Composition } from './composition.ts'
import { withoutTokens } from './redact.ts'

/** Returns an error's message and its fix, on one line and with tokens redacted. */
export function oneLine(error: unknown, composition: Composition = BUILT_IN): string {
  return withoutTokens(messageWithRemedy(error, composition))
    .replace(/^error: /, '')
    .replaceAll(/\s*\n\s*/g, ' ')
    .trim()
}
