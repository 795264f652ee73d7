import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  'traces-lost': {
    scope: 'network',
    severity: 'advice',
    message: 'the last traces did not reach {endpoint}: {failure}',
    fix: 'start the collector, or set otlpEndpoint to its port for OTLP over HTTP',
  },
})
