// What the sections of the load balancer's cache, limits and waiting rooms have in common.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Growth, type Counters } from "./growth";
import { link, now, self, type Feed } from "./live";
import { Mark, Missing, Section, Stale } from "./parts";

/** A section for an action of `front`. The node can be of a release that lacks the action. */
export function FrontSection<T>({
  title,
  note,
  feed: { value, failure },
  children,
}: {
  title: string;
  note: string;
  feed: Feed<T>;
  children(value: T): ComponentChildren;
}) {
  return (
    <Section title={title} note={note}>
      {failure?.includes("unknown action") ? (
        <p class="soft">{self.value} runs a version without this.</p>
      ) : value ? (
        <>
          <Stale failure={failure} />
          {children(value)}
        </>
      ) : (
        <Missing failure={failure} />
      )}
    </Section>
  );
}

export const Warning = ({ children }: { children: ComponentChildren }) => (
  <p class="warning">
    <Mark tone="warn" />
    <span class="what">{children}</span>
  </p>
);

/** The rates of the counters in a feed. */
export function useGrowth<T>(feed: Feed<T>, counters: (value: T) => Counters): Growth {
  // An answer from before a pause of the stream has an unknown age, and would give a peak.
  const [kept] = useState({ old: feed, growth: new Growth() });
  const at = Math.max(now.value, Date.now()); // Reading `now` repeats this each second.
  if (document.hidden || link.value !== "live" || feed.failure) {
    kept.old = feed;
    kept.growth = new Growth();
  } else if (feed.value && feed !== kept.old) kept.growth.add(at, counters(feed.value));
  return kept.growth;
}
