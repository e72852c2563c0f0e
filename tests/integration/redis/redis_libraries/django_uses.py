"""django_uses.py USE URL OTHER_URL: Django with django-redis. Prints "done" if all is well."""

import sys

import django
from django.conf import settings


def use_cache() -> None:
    from django.core.cache import caches
    one, other = caches["default"], caches["other"]
    one.set_many({"a": 1, "b": [2], "c": "three"}, timeout=600)
    assert other.get_many(["a", "b", "none"]) == {"a": 1, "b": [2]}
    assert other.incr("a", 4) == 5
    assert not one.add("a", 0)
    assert 0 < one.ttl("a") <= 600
    assert sorted(one.keys("*")) == ["a", "b", "c"]
    with one.lock("guard"):
        assert not other.lock("guard").acquire(blocking=False)
    other.delete_many(["a", "b"])
    assert one.get_many(["a", "b", "c"]) == {"c": "three"}
    one.set("cart:1", 1)
    assert other.delete_pattern("cart:*") == 1
    one.clear()
    assert other.get("c") is None


def use_sessions() -> None:
    from django.contrib.sessions.backends.cache import SessionStore
    session = SessionStore()
    session["user"] = "ann"
    session.save()
    before = session.session_key
    session.cycle_key()
    settings.SESSION_CACHE_ALIAS = "other"
    assert SessionStore(session.session_key)["user"] == "ann"
    assert not SessionStore().exists(before)
    last = session.session_key
    session.flush()
    assert "user" not in SessionStore(last)


def main() -> None:
    use, *urls = sys.argv[1:]
    settings.configure(SECRET_KEY="of the test", CACHES={
        name: {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": url}
        for name, url in zip(("default", "other"), urls)})
    django.setup()
    {"cache": use_cache, "sessions": use_sessions}[use]()
    print("done")


if __name__ == "__main__":
    main()
