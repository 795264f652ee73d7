import { expect, it } from 'vitest'
import { advisedCommands } from '../../src/core/advice.ts'

it.for([
  ['mycelium backup run photos', 'backup|run|photos'],
  ['end the drain: mycelium resume nuc-1, or wait', 'resume|nuc-1'],
  ['wait; mycelium backup shows the progress', 'backup'],
  ['run mycelium lan range 10.0.0.240-249. Then wait', 'lan|range|10.0.0.240-249'],
  ["mycelium restore photos --at '2027-01-03 14:30'", 'restore|photos|--at|2027-01-03 14:30'],
  ['mycelium ca replace. To keep it: mycelium secrets accept ca', 'secrets|accept|ca'],
  ['start it; if it is gone for good: mycelium revoke nuc-2', ''],
  ['bring the missing machines back', ''],
  ['get a faster link (measure it: mycelium bench net nuc-2); or wait', 'bench|net|nuc-2'],
  ['see mycelium logs a; to try again: mycelium restart a', 'logs|a and restart|a'],
] as const)('reads "%s"', ([fix, words]) => {
  expect(
    advisedCommands(fix)
      .map((one) => one.join('|'))
      .join(' and '),
  ).toBe(words)
})
