"""The app of scenario.py. books.ts does the same."""

from books_pb2 import Ask, Told
from books_troupe import BookBase, BookCalls, BookClient, DeskBase, LogBase
from troupe import Failure, Rows, State


class Book(BookBase):
    notes = State(Told)
    entries = Rows("entry", Told)

    def Note(self, ask):
        failed = self.failed_message
        self.notes.words.extend([failed.method, failed.failure.code] if failed else ask.words)
        return self.notes

    def Read(self, ask):
        return self.notes if self.exists else Told(words=["absent"])

    Watch = Read

    def Do(self, ask):
        told = Told()
        for step in ask.words:
            verb, *rest = step.split()
            if verb == "misreply":
                return ask
            told.words.extend(self._run(verb, *rest) or [])
        return told

    # These names must be free for apps.
    def _message(self, word):
        return Ask(name=self.key, words=[word])

    def _run(self, verb, word="", number="0"):
        note = self._message(word)
        match verb:
            case "assign":
                self.notes = Told(words=[word])
            case "put":
                self.entries.put(word, Told(words=[number] if int(number) else []))
            case "drop":
                self.entries.erase(word)
            case "get":
                return [str(x and "".join(x.words)) for x in self.entries.get_many(word)]
            case "list":
                return self.all_keys(word.strip("*"), int(number))
            case "fail":
                raise Failure(word, "as asked")
            case "throw":
                raise ValueError("as asked")
            case "send":
                self.later(BookCalls.Note(Ask(name=word, words=[number])))
            case "saga":
                self.later(BookCalls.Do(Ask(name="other", words=[f"fail {word}"])),
                           on_failure=BookCalls.Note(note))
            case "timer":
                self.later(BookCalls.Note(note), delay=int(number), name=word[0])
            case "cancel":
                self.cancel_timer(word)
            case "publish":
                self.publish(note)
            case "erase":
                self.erase()
            case "expire":
                self.set_expiry(int(word))
            case "keep":
                self.cancel_expiry()
            case "cycle":
                return BookClient(self.connection).Read(note, timeout=0.2).words
            case "call":
                return getattr(BookClient(self.connection), word)(Ask(name="a")).words

    def all_keys(self, prefix, count):
        cursor = ""
        while True:
            page = self.entries.list(prefix, cursor, count)
            assert len(page.items) <= count
            yield from (key for key, _ in page.items)
            if not (cursor := page.next):
                return


class Log(LogBase):
    lines = State(Told)

    def On(self, ask):
        self.lines.words.extend([*ask.words, self.caller, self.attachments["lane"]])
        return Told()

    def Read(self, ask):
        return self.lines


class Desk(DeskBase):
    def __init__(self):
        self.books = BookClient(self.connection)

    def Forward(self, ask):
        if not ask.name:
            raise Failure(ask.words[0])
        return self.books.Do(ask)

    def Keys(self, ask):
        pages = [self.books.keys(count=2)]
        while pages[-1].next:
            pages.append(self.books.keys(pages[-1].next, 2))
        return Told(words=sorted(x for page in pages for x in page.items))
