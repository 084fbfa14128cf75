// Types of the API responses that the page uses (openapi.yaml), for JSDoc comments. This file is not served.

interface NodeStatus {
  node: string; datacenter: string; version: string; role: string; term: number;
  leader: string; commit_index: number; last_applied: number;
  ready: boolean; not_ready_reason: string; alive: boolean; not_alive_reason: string;
  disk_nearly_full: boolean; state_size: number; max_state_size: number;
}

interface Member {
  name: string; role: string; peer_address: string; client_address: string; seen: boolean;
  match_index?: number; last_index?: number; contact_age_ms?: number | null;
  differs_at?: number; snapshot_size?: number; progress?: string;
}

interface CatalogNode { Node: string; Address: string; Meta: Record<string, string> | null }
interface Check { Node: string; CheckID: string; Name: string; Status: string; Output: string; Notes: string }

interface Instance {
  Node: { Node: string; Address: string };
  Service: {
    ID: string; Service: string; Address: string; Port: number;
    Tags: string[] | null; Meta: Record<string, string> | null;
  };
  Checks: Check[];
}

/** `Flags` is text here: a JavaScript number does not hold 64 bits. */
interface Entry { Value: string | null; Flags: string; ModifyIndex: number; Session?: string; TTL?: string }
interface Session { ID: string; Name: string; Node: string; TTL: string; Behavior: string; CreateIndex: number }
interface HeldLock { Key: string; Session: string; AcquireIndex: number }

interface Version {
  Key: string; Index: number; Time: string | null; Cause: string; Deleted: boolean; Value: string | null; Flags: string;
  Author: { AccessorID: string; Description: string; Address: string } | null; Message: string;
  Prefix?: boolean; ValueMissing?: boolean;
}
interface RevertPlan { Index: number; Changes: { Key: string; Action: string; Erased?: string }[]; ContinueAfter?: string }
interface Violation { Key: string; Line: number; Column: number; Path: string; Rule: string; Message: string }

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

type Tone = 'good' | 'warn' | 'bad' | 'plain';
type Child = Node | string | false | null | undefined;
interface Problem { tone: Tone; text: string; href?: string }

/** One section of the page. It is created with a signal that aborts when the user leaves the section. */
interface View {
  element: HTMLElement;
  /** Called while the tab is visible, never twice at once. `changed`: the store may differ from the last call. */
  refresh(node: NodeStatus, changed: boolean): Promise<void>;
  /** Called when the section opens and whenever its URL parameters change. */
  navigate?(): void;
  hasUnsaved?(): boolean;
}
