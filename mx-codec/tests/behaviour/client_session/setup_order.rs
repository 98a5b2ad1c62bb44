//! A setup that follows a command which is given up.

use mx_codec::payload::{Bind, Consume, QueueDeclare, QueueDelete, Unbind};
use mx_codec::{Response, names};

use super::{Client, NONE, SILENT};

const TAG: &str = r#"{"consumerTag":"new"}"#;
const RENEWAL: [&str; 4] = ["QUEUE_DELETE q", "QUEUE_DECLARE q", "BIND e", "CONSUME q"];

impl Client {
    fn bind(&mut self) {
        self.output.send(&Bind { exchange_name: "e".into(), ..Default::default() }).unwrap();
    }

    fn unbind(&mut self) {
        let Bind { queue_name, routing_key, arguments, .. } = Bind::default();
        self.output.send(&Unbind { exchange_name: "e".into(), queue_name, routing_key, arguments }).unwrap();
    }

    fn set_up(&mut self) {
        self.output.send(&QueueDeclare { name: "q".into(), ..Default::default() }).unwrap();
        self.bind();
        self.output.send(&Consume { queue_name: "q".into() }).unwrap();
    }

    /// Sends the commands of `RENEWAL`.
    fn renew(&mut self) {
        self.output.send(&QueueDelete { queue_name: "q".into() }).unwrap();
        self.set_up();
    }

    fn cut(&mut self) -> Vec<String> {
        self.input.connection_lost(self.now, &mut self.output);
        self.events()
    }

    /// Returns the results that follow the refusal.
    fn fail_login(&mut self) -> Vec<String> {
        self.input.reconnect(self.now, &mut self.output);
        self.serve(1, "{}");
        let (id, _) = self.sent().remove(0);
        self.receive(Response::failure(&id, names::ERR_AUTH_INTERNAL, "away")).split_off(1)
    }

    /// Transmits the next commands, and returns the events of their timeout.
    fn time_out(&mut self) -> Vec<String> {
        self.sent();
        self.wait(15)
    }
}

#[test]
fn a_silent_link_reports_the_rest_of_a_setup() {
    let mut client = Client::logged_in(1);
    client.renew();
    assert_eq!([client.time_out(), client.time_out()], [["unknown"]; 2]);
    assert_eq!(client.time_out(), ["unknown", "unsent", SILENT]);
    client.reconnect();
    client.renew();
    assert_eq!(client.serve(9, TAG), RENEWAL);
}

#[test]
fn a_setup_does_not_overtake_its_own_command_that_has_timed_out() {
    let mut client = Client::logged_in(1);
    client.set_up();
    assert_eq!(client.time_out(), ["unknown"]);
    assert_eq!(client.commands(), ["BIND e"]);
    assert_eq!(client.cut(), ["unknown"]);
    assert_eq!(client.fail_login(), ["unsent"]);
}

#[test]
fn a_failed_login_reports_the_bind_after_a_lost_unbind() {
    for (fails, sent) in [(true, &NONE[..]), (false, &["BIND e"])] {
        let mut client = Client::logged_in(1);
        client.unbind();
        client.bind();
        assert_eq!(client.commands(), ["UNBIND e"]);
        assert_eq!(client.cut(), ["unknown"]);
        if fails {
            assert_eq!(client.fail_login(), ["unsent"]);
        }
        assert_eq!(client.reconnect(), NONE);
        assert_eq!(client.serve(9, "{}"), sent);
    }
}

#[test]
fn a_setup_that_is_sent_after_the_timeout_outlasts_its_connection() {
    let mut client = Client::logged_in(1);
    client.unbind();
    assert_eq!(client.time_out(), ["unknown"]);
    client.set_up();
    client.sent();
    assert_eq!([client.cut(), client.fail_login(), client.reconnect()], [NONE; 3]);
    assert_eq!(client.serve(9, TAG), RENEWAL[1..]);
}

#[test]
fn a_publish_that_is_given_up_leaves_the_setup_alone() {
    let mut client = Client::logged_in(1);
    client.publish(&["e"]);
    client.set_up();
    assert_eq!(client.time_out(), ["unknown"]);
    assert_eq!(client.reconnect(), NONE);
    assert_eq!(client.serve(9, TAG), RENEWAL[1..]);
}

#[test]
fn a_consume_that_is_restored_leaves_the_setup_alone() {
    for times_out in [true, false] {
        let mut client = Client::logged_in(1);
        client.output.send(&Consume { queue_name: "q".into() }).unwrap();
        client.bind();
        client.sent();
        assert!(client.deliver("1").is_some());
        assert_eq!(if times_out { client.wait(15) } else { client.cut() }, ["unknown"]);
        assert_eq!([client.fail_login(), client.reconnect()], [NONE; 2]);
        assert_eq!(client.serve(9, TAG), ["CONSUME q", "BIND e"]);
    }
}
