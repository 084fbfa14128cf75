// Types of the API responses that the page uses (openapi.yaml), for JSDoc comments. This file is not served.

interface NodeStatus {
  node: string; datacenter: string; version: string; role: string; term: number;
  leader: string; commit_index: number; last_applied: number;
  ready: boolean; not_ready_reason: string; alive: boolean; not_alive_reason: string;
  disk_nearly_full: boolean; state_size: number; max_state_size: number;
}

interface Finding { kind: string; severity: string; member: string; subject: string; problem: string; evidence: string }
interface Findings { is_leader: boolean; failure_tolerance: number; findings: Finding[] }

interface Member {
  name: string; role: string; peer_address: string; client_address: string;
  match_index?: number; last_index?: number;
}

interface CatalogNode { ID: string; Node: string; Address: string; Meta: Record<string, string> | null }
interface Check { Node: string; CheckID: string; ServiceID: string; ServiceName: string; Name: string; Status: string; Output: string; Notes: string }

interface Instance {
  Node: { Node: string; Address: string };
  Service: {
    ID: string; Service: string; Address: string; Port: number;
    Tags: string[] | null; Meta: Record<string, string> | null;
  };
  Checks: Check[];
  FailingSince?: string;
}
interface InstanceParts { Instances: (Instance & { Part: number })[]; Digests: number[] }

/** `Flags` is text here: a JavaScript number does not hold 64 bits. */
interface Entry { Value: string | null; Flags: string; ModifyIndex: number; LockIndex: number; Session?: string; TTL?: string }
interface Listed extends Entry { Key: string; KeyBytes?: string; Value: string }
/** A key that differs between two folders. `Key` is in the target. With an obstacle, it cannot be selected. */
interface Difference { name: string; sourceKey: string; Key: string; Action: string; source: Listed | null; target: Listed | null; obstacle: string }
interface Session { ID: string; Name: string; Node: string; TTL: string; Behavior: string; CreateIndex: number }
interface Claimant { Session: string; SessionName?: string }
interface ListedLock extends Partial<Claimant> { Key: string; AcquireIndex?: number; Since?: string; Protected?: boolean; Waiters?: Claimant[]; DelayMs?: number;
  Limit?: number; Slots?: ListedLock[] }

interface Attribution { Time: string | null; Author: { AccessorID: string; Description: string; Address: string } | null; Message: string }

interface Version extends Attribution {
  Key: string; Index: number; Cause: string; Deleted: boolean; Value: string | null; Flags: string;
  Prefix?: boolean; ValueMissing?: boolean;
}
interface LogEvent extends Attribution { Index: number; Kind: string; Action: string; Name: string; Prefix: boolean; Detail: string; Cause?: string }
interface RevertPlan { Index: number; Changes: { Key: string; Action: string; Erased?: string; Restore?: string }[]; ContinueAfter?: string }
interface RevertStep { Key: string; KeyBytes?: string; Recurse: boolean; To: number }
/** The revert of one key to the index `to`. A write after `guard` prevents it. */
interface KeyRevert { Key: string; Action: string; Restore?: string; to: number; guard: number; isStep?: boolean }
interface CauseKey { Key: string; KeyBytes?: string; ChangedSince: boolean; SameAt?: number }
interface Cause extends Attribution { Index: number; Keys: CauseKey[]; Truncated: boolean; Apps: string[]; Certain: boolean }
interface Violation { Key: string; Line: number; Column: number; Path: string; Rule: string; Message: string; App?: string }

interface App {
  Name: string; Service: string; Layers: { Name: string; Optional: boolean; Format?: string }[]; Policy: { Steps: string[]; Bake: string } | null;
  Version: number; VersionID: string; Fault: string; FaultDetail: string; HasSecrets: boolean; Rollout: Rollout | null;
  Stalled: boolean; Deferred: boolean; After?: string; Gate?: Gate; OnlyInherited?: boolean;
  Runs?: { Start: string; Exits: number; LastExit?: string; RollbackTo: number };
  Pending: boolean; Freeze?: Freeze; Unserved?: { State: string }[] | null;
  Counts: { Instances: number; Healthy: number; Critical: number; Restarting?: number; Rejecting: number; Outdated: number };
}

/** The page adds `versions` from a second request. */
interface AppStatus extends App {
  Instances: AppInstance[]; HeldBack: string[]; Revert: string[]; Previous: number; versions: AppVersion[];
  RevertSteps?: RevertStep[]; Undo?: string; Partial?: boolean; Warnings?: string[]; Holders?: { Node: string; ID: string; Registered: boolean }[];
}
interface AppVersion extends Attribution { Number: number; ID: string; Stage: string; Running: number; NeverStable?: boolean }
interface Freeze extends Attribution { Prefix: string; Index: number; Until: string | null; Promoted?: boolean }
interface FoundSetting { App: string; Path: string; Value: string; Layer: string; Key: string; Partial: boolean }

/** A key, or all keys with a prefix. */
interface Scope { key: string; isPrefix?: boolean }
interface PreviewChange { Key: string; Value?: string; Patch?: string; Document?: number; At?: number; Delete?: boolean }
interface AppPreview {
  Name: string; Instances: number; HasPolicy: boolean; Outcome: string; FaultDetail: string; Partial: boolean; Deferred: boolean; Waits?: boolean;
  Freeze?: Freeze; Untested?: string[]; Settings: { Path: string; Before?: string; After?: string }[]; HeldBack: string[]; Omitted: number; Warnings: string[];
}
interface Preview { view: Child[]; affected: string[]; changed: string[]; follow(): void }

interface AppInstance {
  Node: string; ID: string; Address: string; Port: number; Health: string; Output: string; Reporting: boolean; Applied: number;
  Rejected: number; RejectedID: string; Reason: string; Detail: string; Target: number; Chosen: boolean; Progress: string; Restarting?: boolean;
}

interface Rollout {
  Reason: string;
  State: string; Version: number; VersionID: string; CauseIndex: number; Step: number; Steps: string[]; Chosen: number; Ready: number; Failures: number;
  Message: string; Node: string; Instance: string; Held: boolean; Traffic?: Traffic;
}

interface Gate { State: string; App: string; Reason: string; Message: string; Settings?: string[]; Untested?: string[]; Partial?: boolean }
interface Timeline {
  Version: number; Incomplete: string; Events: { Time: string; Version: number; Message: string }[];
  Wait: { Message: string; Advice: string; Since: string; MayBeOlder: boolean; NeedsPerson?: boolean } | null;
}
interface TrafficCounts { Requests: number; ErrorRate: number; Latency: number }
interface Traffic { State: string; Message: string; StableVersion: number; Candidate: TrafficCounts; Stable: TrafficCounts }
interface TrafficInterval { Time: string; Candidate: TrafficCounts; Stable: TrafficCounts }

/** `Value` is JSON text here, so that numbers keep their digits. A removed setting has no value. */
interface Setting { Path: string; plainPath: string; Pointer: string; Value?: string; isMasked?: boolean; Layer: string; Key: string; Overrides: { Layer: string; Key: string; Value?: string }[] }

interface Explanation { settings: Setting[]; isPartial: boolean }

/** One tab of an app's page. show() draws the loaded data that matches the filter. */
interface AppTab { element: HTMLElement; load(app: AppStatus, apps: App[]): Promise<void>; show(): void }

interface AclLink { ID: string; Name: string }

/** A token, policy or role. */
interface AclItem {
  ID?: string; AccessorID?: string; Name?: string; Description: string; ModifyIndex?: number;
  Rules?: string; Datacenters?: string[]; Policies?: AclLink[]; Roles?: AclLink[];
  ServiceIdentities?: { ServiceName: string }[]; NodeIdentities?: { NodeName: string }[];
  TemplatedPolicies?: { TemplateName: string; TemplateVariables?: { name: string } }[];
  CreateTime?: string; ExpirationTime?: string; AuthMethod?: string;
}

interface StreamEvent {
  type: string;
  data: { Key?: string; Prefix?: string; Value?: string | null; Index?: number; ModifyIndex?: number; Cause?: string };
}

type Tone = 'good' | 'warn' | 'bad' | 'busy' | 'plain';
type Child = Node | string | false | null | undefined;
interface Problem { tone: Tone; subject?: string; text: string; href?: string; apps?: App[] }

/** One section of the page. It is created with a signal that aborts when the user leaves the section. */
interface View {
  element: HTMLElement;
  /** Called while the tab is visible, never twice at once. `changed`: the store may differ from the last call. */
  refresh(node: NodeStatus, changed: boolean): Promise<void>;
  /** Called when the section opens and whenever its URL parameters change. */
  navigate?(): void;
  hasUnsaved?(): boolean;
  /** Hands an unsaved edit to the view that is about to replace this one. */
  keepEdit?(): void;
}
