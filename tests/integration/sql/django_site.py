"""A Django site with the admin pages: migrates, logs in many times, and prints how many of the
logins were still valid at the next page.

django_site.py PORT LOGINS
"""

import sys

import django
from django.conf import settings
from django.contrib import admin
from django.contrib.auth import get_user_model
from django.core.management import call_command
from django.db import connections
from django.test import Client
from django.urls import path

urlpatterns: list[object] = []


def configure(port: str) -> None:
    settings.configure(
        SECRET_KEY="only for this test", ALLOWED_HOSTS=["testserver"], ROOT_URLCONF=__name__,
        STATIC_URL="/static/",
        # The usual one is slow on purpose.
        PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],
        DATABASES={"default": {"ENGINE": "django.db.backends.mysql", "HOST": "127.0.0.1",
                               "PORT": port, "NAME": "app", "USER": "app", "PASSWORD": "a"}},
        INSTALLED_APPS=[f"django.contrib.{name}" for name in (
            "admin", "auth", "contenttypes", "sessions", "messages")],
        MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware",
                    "django.contrib.auth.middleware.AuthenticationMiddleware",
                    "django.contrib.messages.middleware.MessageMiddleware"],
        TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True,
                    "OPTIONS": {"context_processors": [
                        "django.template.context_processors.request",
                        "django.contrib.auth.context_processors.auth",
                        "django.contrib.messages.context_processors.messages"]}}])
    django.setup()
    urlpatterns.append(path("admin/", admin.site.urls))


def stays_logged_in() -> bool:
    """Each request has a new connection, as in production. The test client would keep it."""
    browser = Client()
    login = browser.post("/admin/login/?next=/admin/", {"username": "ann", "password": "secret"})
    connections.close_all()
    page = browser.get("/admin/")
    connections.close_all()
    return (login.status_code, page.status_code) == (302, 200)


if __name__ == "__main__":
    configure(sys.argv[1])
    call_command("migrate", verbosity=0)
    get_user_model().objects.create_superuser("ann", password="secret")
    print(sum(stays_logged_in() for _ in range(int(sys.argv[2]))))
