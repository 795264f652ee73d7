/** Hung disks and stalled processes, each with what it may cost. The times are the real ones. */
import assert from 'node:assert/strict'
import { PROBATION_MS } from '../../src/core/active/stalls.ts'
import { after } from './events.ts'
import type { Machine } from './machine.ts'
import { isProtected } from './run.ts'
import type { Scenario } from './scenario.ts'

/** A protected guest at the moment at which a sickness begins. */
export interface Patient {
  readonly scenario: Scenario
  readonly active: Machine
  readonly standby: Machine
  readonly all: readonly Machine[]
  /** How long the sickness lasts. */
  readonly ms: number
  advance(ms: number): void
}

/** What a sickness may cost. */
export interface Cost {
  /** The longest time without output. It is absent if clients have to wait for the end. */
  readonly waitMs?: number | undefined
  readonly drops: number
  readonly takeovers: number
  /** How long after the end the guest must still lack a standby. */
  readonly excludedMs?: number
}

const DROP_MS = 6_500
const HANDOVER_MS = 12_000
/** A host opens a channel only while its lease is in time, which is rare if it is overloaded. */
const RETURN_MS = 60_000
const NOTHING = { drops: 0, takeovers: 0 }

/** Returns true if output needs this one standby. */
function isIrreplaceable({ scenario: { setup } }: Patient): boolean {
  return setup.unprotected === 'hold' && setup.hosts.length === 2
}

function costOfDrop(patient: Patient): Cost {
  if (isIrreplaceable(patient)) return NOTHING
  return { waitMs: DROP_MS, drops: 1, takeovers: 0, excludedMs: PROBATION_MS }
}

function costOfTakeover(patient: Patient, waitMs: number): Cost {
  return { waitMs: isIrreplaceable(patient) ? undefined : waitMs, drops: 0, takeovers: 1 }
}

function hang({ advance }: Patient, machines: readonly Machine[], ms: number): void {
  for (const { disk } of machines) if (disk) disk.isHung = true
  advance(ms)
  for (const { disk } of machines) if (disk) disk.isHung = false
}

function pause({ advance }: Patient, machine: Machine, ms: number): void {
  machine.pause()
  advance(ms)
  machine.resume()
}

/** Lets a process run only for moments, as on an overloaded machine, until the sickness ends. */
function overload({ scenario, ms }: Patient, machine: Machine, stallMsMax: number): void {
  const { clock, random } = scenario.world
  const until = clock.now() + ms
  const stall = (): void => {
    if (clock.now() >= until) return
    machine.pause()
    const stallMs = Math.min(700 + random.below(stallMsMax - 700), until - clock.now())
    after(clock, stallMs, () => {
      machine.resume()
      after(clock, 60 + random.below(300), stall)
    })
  }
  stall()
}

/** Overloads the standbys, and waits until they have noticed that. */
function overloadStandbys(patient: Patient, stallMsMax: number): void {
  const { all, active, advance } = patient
  for (const machine of all) if (machine !== active) overload(patient, machine, stallMsMax)
  advance(stallMsMax + 100)
}

/** Each one runs its course, and returns what it may have cost. */
export const SICKNESSES: Readonly<Record<string, (patient: Patient) => Cost>> = {
  "a standby's disk hangs": (patient) => {
    hang(patient, [patient.standby], patient.ms)
    return costOfDrop(patient)
  },
  "a standby's disk hangs again and again": (patient) => {
    for (let round = 0; round < 4; round++) {
      patient.advance(4_000)
      hang(patient, [patient.standby], 8_000)
    }
    return costOfDrop(patient)
  },
  "a standby's disk hangs again after its return": (patient) => {
    hang(patient, [patient.standby], 8_000)
    patient.advance(2 * PROBATION_MS)
    hang(patient, [patient.standby], 8_000)
    if (isIrreplaceable(patient)) return NOTHING
    return { ...costOfDrop(patient), drops: 2, excludedMs: 2 * PROBATION_MS }
  },
  "a standby's process is stopped": (patient) => {
    pause(patient, patient.standby, 9_000)
    return costOfDrop(patient)
  },
  "the active host's disk hangs": (patient) => {
    hang(patient, [patient.active], patient.ms)
    return costOfTakeover(patient, HANDOVER_MS)
  },
  'all disks hang': (patient) => {
    hang(patient, patient.all, patient.ms)
    return NOTHING
  },
  'all disks are slow': ({ all, ms, advance }) => {
    for (const { disk } of all) if (disk) disk.syncMs = 300
    advance(ms)
    return { ...NOTHING, waitMs: 1_500 }
  },
  "the active host's process is stopped": (patient) => {
    pause(patient, patient.active, patient.ms)
    return costOfTakeover(patient, patient.scenario.setup.ttlMs + 1_000)
  },
  'all processes are stopped, and the active host wakes first': (patient) => {
    const { all, active, advance } = patient
    for (const machine of all) if (machine !== active) machine.pause()
    advance(1_000)
    pause(patient, active, 6_000)
    advance(1_500)
    for (const machine of all) machine.resume()
    return NOTHING
  },
  'all machines are overloaded': (patient) => {
    overloadStandbys(patient, 2_000)
    // A standby that has recovered first is right to take over.
    const ms = patient.ms - 2_100
    overload({ ...patient, ms }, patient.active, 6_000)
    patient.advance(ms)
    return NOTHING
  },
  'the active host loses power beside overloaded standbys': (patient) => {
    const { active, advance, ms } = patient
    overloadStandbys(patient, 800)
    active.powerOff()
    advance(ms)
    active.isOn = true
    return costOfTakeover(patient, 8_000)
  },
  'the active host crashes beside overloaded standbys': (patient) => {
    overloadStandbys(patient, 800)
    patient.active.endProcess(true)
    patient.advance(patient.ms)
    return costOfTakeover(patient, 8_000)
  },
  'a standby returns from a power failure, and all machines are overloaded': (patient) => {
    const { scenario, all, standby, advance } = patient
    standby.powerOff()
    advance(5_000)
    standby.isOn = true
    for (const machine of all) overload({ ...patient, ms: RETURN_MS }, machine, 2_000)
    advance(RETURN_MS)
    assert.ok(isProtected(scenario), 'RETURN: the machine is no standby while the overload lasts')
    return { drops: 1, takeovers: 0 }
  },
  'the new active host is stopped too, and its standbys have stalled': (patient) => {
    const { all, advance } = patient
    pause(patient, patient.active, 6_000)
    advance(3_000)
    const active = all.find(({ process }) => process?.active !== undefined) ?? patient.active
    for (const machine of all) if (machine !== active) pause(patient, machine, 700)
    advance(5_000)
    pause(patient, active, patient.ms)
    return { drops: 0, takeovers: 1 }
  },
}
