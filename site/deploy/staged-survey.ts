/** Reads a configuration that is not in place, on the overlays of `staged-test.ts`. */

import type { DeployedServer, FileEntry, FileScope } from "../../agent/core/deployment/index.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import { Stopped } from "../files/stopped.ts";
import type { SiteSource } from "../inventory/index.ts";
import type { ContentLayout } from "../plan/content-layout.ts";
import { type Host, readSurvey, type Survey } from "./deploy-host.ts";
import { type HostPlaces, openServer } from "./local-server.ts";
import { type Staged, type Staging, stageFiles } from "./staged-test.ts";

/** The part of a survey that follows from the configuration. */
export type ConfigurationReading = Pick<Survey, "served" | "needs" | "wanted" | "used" | "outside">;

/** What the server makes of the staged files. */
export interface StagedSurvey {
  /** The result of its test; "": it has passed. */
  readonly problem: string;
  readonly reading: ConfigurationReading;
  readonly source: SiteSource;
  /** The files outside of the server's folders that it reads. */
  readonly singles: readonly string[];
}

type Asked = Staged & { readonly layout: ContentLayout };

/** Surveys files that this host does not have in place. Null: it cannot stage files. */
export async function surveyStaged(
  host: Host,
  resource: string,
  staged: Asked,
  scope: FileScope,
): Promise<StagedSurvey | null> {
  const described = await host.link.describe(resource);
  const answer = await host.testStaged(described, staged, { scope, isSurvey: true });
  return answer === null ? null : JSON.parse(answer);
}

/** The child's part, for an `input` with `isSurvey`. */
export async function stageAndSurvey(
  store: RevisionStore,
  places: HostPlaces,
  input: Staging & Asked & { readonly scope: FileScope },
): Promise<string> {
  stageFiles(store, places, input);
  const server = await openServer(input.described, places, true);
  return JSON.stringify(await surveyInPlace({ ...places, store }, server, input));
}

/** Surveys the files that this process sees. */
export async function surveyInPlace(
  host: HostPlaces & Pick<Host, "store">,
  server: Awaited<ReturnType<typeof openServer>>,
  { described, layout }: { readonly described: DeployedServer; readonly layout: ContentLayout },
): Promise<StagedSurvey> {
  const asked = { resource: described.order.resource, names: [], layout };
  // This comes first, because httpd's test and the survey both use its result.
  const [scope, source] = [await server.readScope(layout), await server.readSource()];
  const [problem, survey] = await server.testDuring(() =>
    readSurvey(host, asked, { server, scope, source, addresses: described.addresses }),
  );
  const { served, needs, wanted, used, outside } = survey;
  const isFile = ({ isSingle, kind }: FileEntry): boolean => !!isSingle && kind !== "folder";
  const singles = host.store
    .readFiles(survey.files)
    .flatMap((one) => (isFile(one) ? one.path : []));
  const reading = { served, needs, wanted, used, outside };
  return { problem, reading, source, singles };
}

/** The refusal of a host that could test the files only in its live folders. */
export function refuseUnstaged(node: string): Stopped {
  return new Stopped("cannotStage", "", { node });
}
